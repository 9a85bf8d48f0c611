/* The number that tells the routes and routing rules of one mesh from those of another. */
#include "common/sys/sys.h"

uint32_t
mesh_number(const char *interface)
{
	uint32_t h = 2166136261; /* FNV-1a */

	for (; *interface != '\0'; interface++)
		h = (h ^ (uint8_t)*interface) * 16777619;
	return h | 1U << 31; /* above the usual metrics and tables */
}
