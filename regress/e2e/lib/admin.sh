# What the scenarios of admission share; sourced behind lib.sh. With
# WESHER_TEST_ADMISSION=1, host1 invites each host at its first start.

# What the command says on standard error is in $DIR/said.
admin() { # NAME COMMAND...
	admin_at=$1
	shift
	on "$admin_at" "$WESHER" "$@" --admin-file "${ADMIN_FILE:-$DIR/admin.key}" \
	    --passphrase-file "${PASS_FILE:-$DIR/pass}" 2>"$DIR/said"
}

said() { # WORDS
	grep -qF -- "$1" "$DIR/said"
}

# The command fails with these words.
refuses() { # WORDS NAME COMMAND...
	r_words=$1
	shift
	! admin "$@" >/dev/null && said "$r_words"
}

# Start a host that host1 does not invite.
start_uninvited() { # NAME OPTION...
	[ -e "$DIR/$1/etc/token" ] || : >"$DIR/$1/etc/token"
	su_admin=$ADMIN_OPTION
	ADMIN_OPTION=
	start "$@"
	ADMIN_OPTION=$su_admin
}

mesh_of() { # N: host1 to hostN
	MESH=
	for mo_i in $(seq "$1"); do
		host_add "host$mo_i" "$SUBNET.$mo_i/24"
		# shellcheck disable=SC2086
		start "host$mo_i" ${MESH_OPTIONS:-}
		MESH="$MESH host$mo_i"
	done
	# shellcheck disable=SC2086
	must "a mesh" full_mesh 60 $MESH
}

key_of() { # NAME
	on "$1" "$WESHER" key
}

same_key() { # NAME OTHER
	[ "$(key_of "$1")" = "$(key_of "$2")" ]
}

# A line of `wesher members` matches.
lists() { # NAME PATTERN
	on "$1" "$WESHER" members | grep -Eq -- "$2"
}

is_refused() { # NAME WORDS: the host itself knows
	on "$1" "$WESHER" status | grep -A 1 "NOT ADMITTED" | grep -qF "$2"
}
