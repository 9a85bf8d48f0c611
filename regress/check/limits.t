#!/bin/sh
# The limits that the pages and messages name are those of the sources.
cd "$(dirname "$0")/../.." || exit 1
exec perl regress/lib/limits <<'T'
README.md | A mesh has at most {} members | MAX_PEERS
README.md | a name at most {} possible addresses | CANDIDATES
man/limits.md | A mesh has at most {} members | MAX_PEERS
man/limits.md | A name derives {} addresses | CANDIDATES
man/limits.md | within their first {} seconds | CLAIM_YOUNG / US_PER_S
man/limits.md | for failed members for {} hours | DEF_FORGET / 3600
man/limits.md | for at most {} of them | FAILED_MAX
man/limits.md | the state file keeps up to {} members | NODES_KEPT
man/limits.md | At most {} names can be expelled | EXPELLED_MAX@wesher/trust/expel.h
man/limits.md | at most {} keys of administrators | ADMIN_KEYS
man/limits.md | A relay has at most {} ports | CONF_RELAY_PORTS
man/operations.md | refuse the old keys after about {} seconds | GRACE
man/wesher.8 | refuse the old keys after about {} seconds | GRACE
wesher/cli/option_table.c | refuse the old keys after about {} seconds | GRACE
dist/completions/_wesher | keys after about {} seconds | GRACE
dist/completions/wesher.fish | keys after about {} seconds | GRACE
man/wesher.8 | wait up to {} seconds for that | ANSWER@wesher/trust/key_rotation.c / US_PER_S
man/wesher.8 | while {} replaced keys are still accepted | OLD_KEYS
man/wesher.8 | a passphrase of at least {} characters | PASS_MIN
man/wesher-protocol.7 | or for {} seconds if flag 1 is set | GRACE
man/wesher-protocol.7 | they ask the next one, {} in all | PEERS_RELAYS
man/wesher-protocol.7 | They make {} such tries in all | TRIES
man/wesher-protocol.7 | until they have tried it {} times in all | PROBES@wesher/peers/path.c
man/wesher.8 | Cluster key, {} bytes in base64 | CLUSTER_KEY_LEN
man/wesher.8 | a text file of at most {} bytes | FILE_MAX@wesher/cli/option_keyfile.c
man/wesher.8 | Members to join, at most {}, | CONF_JOIN
man/wesher.8 | less 80, at most {}, | MTU_MAX
man/wesher.8 | At most {} failed members are remembered | FAILED_MAX
man/wesher.8 | There are at most {} routes | MAX_PEERS
man/wesher.8 | up to {} overlay addresses that members had | UNREACHABLE_MAX
man/troubleshooting.md | less 80, at most {}. | MTU_MAX
man/migration.md | At most {} hosts can be given | CONF_JOIN
man/migration.md | is tried again for {} hours | DEF_FORGET / 3600
man/security.md | bytes received, to {} MiB in all | HELD_MAX / (1 << 20)
man/security.md | The control socket serves {} clients | CLIENTS_MAX
man/security.md | clients for ten seconds each, and four more of root's. Eight can follow events, each with {} KiB | FOLLOWER_ROOM / 1024
man/wesher-messages.7 | but not {} bytes long | CLUSTER_KEY_LEN
man/wesher-messages.7 | expected 1 to {} bytes without control | NAME_MAX_LEN
man/wesher-messages.7 | hosts file: larger than {} MiB | FILE_MAX@priv/hosts.c / (1 << 20)
priv/hosts_text.c | "larger than {} MiB | FILE_MAX@priv/hosts.c / (1 << 20)
wesher/cli/option_table.c | "up to {} hosts like | CONF_JOIN
wesher/cli/option_table.c | example.org, {} characters in all | CONF_DOMAINS - 1
man/wesher-protocol.7 | sends packets of at most {} bytes | MSG_PACKET_MAX
man/wesher-protocol.7 | it keeps at most {} MiB of all streams | HELD_MAX / (1 << 20)
man/wesher-protocol.7 | An inflated packet has at most {} KiB | MSG_INFLATE_PACKET / 1024
man/wesher-protocol.7 | an inflated stream {} MiB | MSG_INFLATE_STREAM / (1 << 20)
man/wesher-protocol.7 | At most {} bytes, see | MSG_META_MAX
man/wesher-protocol.7 | A name has up to {} candidate addresses | CANDIDATES
man/wesher-protocol.7 | and time, at most {}, the newest first | FAILED_MAX
man/wesher-protocol.7 | brings it at most {} entries that it lacks | GO_BURST
man/wesher-protocol.7 | Such bursts are {} seconds apart | BURST_GAP / SEC
T
