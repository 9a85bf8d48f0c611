#ifndef WESHER_REPORT_STATUS_ROW_H
#define WESHER_REPORT_STATUS_ROW_H

/*
 * For the table of `wesher status` a member is an array of these values, which is
 * far quicker to read than an object. The command and the daemon may be of
 * different releases: add new values at the end.
 */
enum status_row {
	ROW_NAME,
	ROW_STATE,
	ROW_OVERLAY,
	ROW_ENDPOINT,
	ROW_HANDSHAKE,
	ROW_RX,
	ROW_TX,
	ROW_RTT,
	ROW_WHY,
	ROW_NOTE,
	ROW_PATH,
	ROW_RELAY,
	ROW_VALUES
};

#endif
