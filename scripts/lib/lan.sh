# shellcheck shell=bash
# scripts/up --lan. Sourced by base.sh; do not run it.
#
# All servers stay on loopback. socat relays the ports of the routers and the bucket from one other address, so that nothing is
# open on a VPN or a public interface. $DATA/run/lan holds that address.

# The port of Expo's development server.
EXPO_PORT=8081

lan_address() { cat "$DATA/run/lan" 2>/dev/null || true; }

# Private networks, the shared range that Tailscale uses, and loopback.
is_private_address() {
    local byte='(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])'
    [[ $1 =~ ^($byte\.){3}$byte$ &&
        $1 =~ ^(10|127|192\.168|172\.(1[6-9]|2[0-9]|3[01])|100\.(6[4-9]|[7-9][0-9]|1[01][0-9]|12[0-7]))\. ]]
}

# own_addresses [dev INTERFACE]
own_addresses() { ip -4 -o address show scope global "$@" | awk '{ sub("/.*", "", $4); print $4 }'; }

# choose_lan_address ADDRESS: prints the address if it can be used. `auto` is that of the default route's interface.
choose_lan_address() {
    local address=$1 own
    own=$(own_addresses | xargs)
    if [[ $address == auto ]]; then
        [[ $(ip -4 route show default) =~ " dev "([^[:space:]]+) ]] ||
            die "this machine has no default route: pass --lan ADDRESS (it has: ${own:-none})"
        address=$(own_addresses dev "${BASH_REMATCH[1]}" | sed -n 1p)
    fi
    is_private_address "$address" ||
        die "--lan needs an IPv4 address in a private network, not \"$address\" (this machine has: ${own:-none})"
    [[ $address == 127.* || " $own " == *" $address "* ]] || die "$address is not this machine's address (it has: ${own:-none})"
    say "$address"
}

# set_lan_address ADDRESS: an empty one turns it off. A change stops the routers, whose links to files name the address.
set_lan_address() {
    local file
    [[ $1 != "$(lan_address)" ]] || return 0
    stop_relays
    for file in "$DATA"/run/{router,server}-*.pid; do
        if [[ -e $file ]]; then stop_process "$(basename "$file" .pid)"; fi
    done
    say "$1" >"$DATA/run/lan"
}

stop_relays() {
    local file name pid
    for file in "$DATA"/run/lan-*.pid; do
        name=$(basename "$file" .pid)
        # Kill the whole process group, because socat forks a process for each connection.
        if pid=$(pid_of "$name"); then kill -- "-$pid" 2>/dev/null || true; fi
        stop_process "$name"
    done
}

start_relays() {
    local lan id target port targets=()
    lan=$(lan_address)
    [[ -n $lan ]] || return 0
    for id in "${ROUTERS[@]}"; do targets+=("${ADDRESS[router-$id]}"); done
    if has_own_bucket; then targets+=("$(<"$DATA/bucket/address")"); fi
    for target in "${targets[@]}"; do
        port=${target##*:}
        case ${target%:*} in "$lan" | 0.0.0.0 | '[::]') continue ;; esac
        pid_of "lan-$port" >/dev/null ||
            spawn "lan-$port" socat "TCP4-LISTEN:$port,bind=$lan,reuseaddr,fork,max-children=256,backlog=128,nodelay,keepalive" \
                "TCP:$target,nodelay"
        wait_until "lan-$port" relay_listens "$lan" "$port"
    done
}

relay_listens() { [[ $(ss -Hltnp src "$1:$2") == *"pid=$(pid_of "lan-$2"),"* ]]; }

# Exports what a router needs for apps in development. Call it in the subshell of use_own_bucket, after it.
use_app_settings() {
    local lan origins=http://localhost:$EXPO_PORT,http://127.0.0.1:$EXPO_PORT
    lan=$(lan_address)
    # Skip this if the configuration has its own dev_origins.
    if [[ -n ${TERTULIA__AUTH__DEV_SIGNING_KEY_FILE:-} ]] && ! grep -Eq '^[^#]*dev_origins *= *\[($|[^]])' "$CONFIG"; then
        export TERTULIA__ROUTER__DEV_ORIGINS=${TERTULIA__ROUTER__DEV_ORIGINS-$origins${lan:+,http://$lan:$EXPO_PORT}}
    fi
    if [[ -n $lan && -n ${TERTULIA__ATTACHMENTS__ENDPOINT:-} ]] && has_own_bucket; then
        export TERTULIA__ATTACHMENTS__ENDPOINT=http://$lan:${TERTULIA__ATTACHMENTS__ENDPOINT##*:}
    fi
}

print_lan() {
    local lan
    lan=$(lan_address)
    [[ -n $lan ]] || return 0
    say "phone      http://$lan:${ADDRESS[router-${ROUTERS[0]}]##*:}"
    say "warning    everybody in this network can reach the routers and the bucket, without TLS. Use a network that you trust,"
    say "           and no real data. scripts/up without --lan closes them again"
}
