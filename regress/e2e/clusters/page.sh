# For the scenarios that run the recipes of man/clusters.md; sourced behind lib.sh.
#
#	nodes_begin NAME...            the page's mesh; the first name is node1
#	page_rules START...            apply these blocks of the page as the access rules
. "$E2E/lib/settings.sh"
. "$E2E/lib/clusters.sh"
. "$E2E/lib/access.sh"
PAGE=$TOP/man/clusters.md
. "$E2E/lib/blocks.sh"
. "$E2E/lib/recipes.sh"
NODES='' RULES_VERSION=0

nodes_begin() { # NAME...
	NODES=$* nb_n=0
	for nb_host; do
		host_add "$nb_host" "$SUBNET.$((nb_n += 1))/24"
	done
	echo "a long passphrase" >"$DIR/pass"
	export WESHER_PASSPHRASE_FILE="$DIR/pass"
	block cluster-net
	unset WESHER_PASSPHRASE_FILE
	must "a ticket" makes_ticket node1 'node*'
	for nb_host; do
		[ "$nb_host" = node1 ] || must "$nb_host joins" joins_as "$nb_host" ticket
	done
	must "the mesh works" full_mesh 60 "$@"
}

page_rules() { # START...
	printf '%s\n' "version $((RULES_VERSION += 1))" 'group nodes node*' >"$DIR/mesh.rules"
	for pr_start; do
		page_text "$pr_start" >>"$DIR/mesh.rules" ||
		    must "the page has the rules \"$pr_start\"" false
	done
	signs node1 rules apply "$DIR/mesh.rules" >>"$DIR/node1.log"
	# shellcheck disable=SC2086
	must "the nodes enforce: $*" wait_until 30 enforce $RULES_VERSION $NODES
}
