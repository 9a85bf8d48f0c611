# fish completion for wesher(8): commands, options, values.

function __wesher_meshes
    set -l socks /run/wesher/*.sock
    test (count $socks) -gt 0; or echo wgoverlay
    for sock in $socks
        string replace -r '.*/(.*)\.sock$' '$1' -- $sock
    end
end

function __wesher_devices
    for dev in /sys/class/net/*
        string replace -r '.*/' '' -- $dev
    end
end

# The command that was typed, "agent" when none was: options' values may read
# like one. With --any, whether there is one.
function __wesher_command
    set -l valued --cluster-key --cluster-key-file --join --bind-addr \
        --bind-iface --advertise-addr --cluster-port --wireguard-port \
        --overlay-net --overlay-addr --interface --mtu --keepalive \
        --hold-down --forget-after --hosts-domain --relay --relay-rate \
        --admin-key --admission --invitation-file --admin-file --passphrase-file \
        --metrics --log-level --user --priv
    set -l value no
    for word in (commandline -opc)[2..]
        if test $value = yes
            set value no
        else if contains -- $word $valued
            set value yes
        else if not string match -q -- '-*' $word
            echo $word
            return 0
        end
    end
    contains -- --any $argv; and return 1
    echo agent
end

function __wesher_is
    contains -- (__wesher_command) $argv
end

set -l none "not __wesher_command --any >/dev/null"
set -l agent "__wesher_is agent"
set -l follows "__wesher_is monitor check"
set -l looks "__wesher_is status"
set -l keys "__wesher_is key"
set -l leaves "__wesher_is leave"
set -l signs "__wesher_is admin admit invite expel"

complete -c wesher -f
complete -c wesher -n $none -a agent -d "Start the daemon"
complete -c wesher -n $none -a status -d "Show the members and their tunnels"
complete -c wesher -n $none -a key -d "Print the cluster key"
complete -c wesher -n $none -a leave -d "Leave the mesh"
complete -c wesher -n $none -a monitor -d "Print events as they happen"
complete -c wesher -n $none -a check -d "Test the ports between this host and another"
complete -c wesher -n $none -a forget -d "Remove a failed or left member from the list"
complete -c wesher -n $none -a join -d "Join one more host"
complete -c wesher -n $none -a admin -d "Make a key that admits members"
complete -c wesher -n $none -a invite -d "Print an invitation for a new host"
complete -c wesher -n $none -a expel -d "End the admission of a member"
complete -c wesher -n $none -a request -d "Print this host's line for admit"
complete -c wesher -n $none -a admit -d "Sign the lines of request"
complete -c wesher -n $none -a admitted -d "Take the line of admit"
complete -c wesher -n "__wesher_is admin" -a new
complete -c wesher -n $signs -l admin-file -r -F -d "The administrator's key"
complete -c wesher -n $signs -l passphrase-file -r -F -d "Read its passphrase there"
complete -c wesher -n $agent -l admin-key -x -d "Public keys of who admits members"
complete -c wesher -n $agent -l admission -x -a "off warn require" -d "What hosts without admission get"
complete -c wesher -n $agent -l invitation-file -r -F -d "Start with an invitation"
complete -c wesher -n $none -a log-level -d "Change the log level"
complete -c wesher -n "__wesher_is join check" -a "(__fish_print_hostnames)"
complete -c wesher -n "__wesher_is log-level" -a "debug info warn error"

complete -c wesher -l interface -x -a "(__wesher_meshes)" -d "WireGuard interface"
complete -c wesher -l log-level -x -a "debug info warn error" -d "Log level"
complete -c wesher -l debug -s d -d "Stay in the foreground, log to standard error"
complete -c wesher -l user -x -a "(__fish_complete_users)" -d "Unprivileged user"
complete -c wesher -l version -d "Print the version"
complete -c wesher -l help -s h -d "List the options"

complete -c wesher -n $agent -l cluster-key -x -d "Cluster key, 32 bytes in base64"
complete -c wesher -n $agent -l cluster-key-file -r -F -d "File with the cluster key"
complete -c wesher -n $agent -l join -x -a "(__fish_print_hostnames)" -d "Members to join"
complete -c wesher -n $agent -l init -d "Discard the saved state"
complete -c wesher -n $agent -l bind-addr -x -d "Address for gossip"
complete -c wesher -n $agent -l bind-iface -x -a "(__wesher_devices)" -d "Interface for gossip"
complete -c wesher -n $agent -l advertise-addr -x -d "Address announced to other members"
complete -c wesher -n $agent -l cluster-port -x -d "UDP and TCP port for gossip"
complete -c wesher -n $agent -l wireguard-port -x -d "UDP port for the tunnels"
complete -c wesher -n $agent -l overlay-net -x -d "Network of the overlay addresses"
complete -c wesher -n $agent -l overlay-addr -x -d "Fixed overlay address"
complete -c wesher -n $agent -l mtu -x -d "MTU of the interface"
complete -c wesher -n $agent -l keepalive -x -d "Persistent keepalive in seconds"
complete -c wesher -n $agent -l hold-down -x -d "How long a working tunnel outlasts a failed member"
complete -c wesher -n $agent -l forget-after -x -d "How long failed members are tried again"
complete -c wesher -n $agent -l keep-interface -d "On SIGTERM, keep interface and tunnels"
complete -c wesher -n $agent -l no-etc-hosts -d "Do not change /etc/hosts"
complete -c wesher -n $agent -l hosts-domain -x -d "Domains of member names in /etc/hosts"
complete -c wesher -n $agent -l exclusive-net -d "Only members have addresses in the overlay network"
complete -c wesher -n $agent -l allow-static -d "Accept members with a fixed overlay address"
complete -c wesher -n $agent -l relay -x -d "Relay tunnels of others at these UDP ports"
complete -c wesher -n $agent -l relay-rate -x -d "Limit of all relayed tunnels in Mbit/s"
complete -c wesher -n $agent -l metrics -x -a "127.0.0.1:9946 unix:" -d "Serve metrics for Prometheus at this address"
complete -c wesher -n $agent -l priv -r -F -d "wesher-priv to run"

complete -c wesher -n $looks -l json -d "Print JSON"
complete -c wesher -n $looks -l watch -d "Refresh every two seconds"
complete -c wesher -n $looks -l graph -d "Print a graph for Graphviz"
complete -c wesher -n $follows -l json -d "Print JSON"
complete -c wesher -n $keys -l generate -d "Print a new key"
complete -c wesher -n $keys -l rotate -d "Replace the cluster key on all hosts"
complete -c wesher -n $keys -l now -d "Refuse the old cluster keys after about 30 seconds"
complete -c wesher -n $keys -l new-wireguard -d "Create a new WireGuard key"
complete -c wesher -n $keys -l priv -r -F -d "wesher-priv to run"
complete -c wesher -n $leaves -l no-etc-hosts -d "Do not change /etc/hosts"
complete -c wesher -n $leaves -l priv -r -F -d "wesher-priv to run"
