# shellcheck shell=bash
# Starts and stops the server and the timers, with systemd or without it.

UNIT=tertulia-server@1.service
# Holds a checksum of what the server was last started with.
STARTED_WITH=$STATE/inputs
# Without systemd:
PID_FILE=/run/tertulia-server.pid
LOG=/var/log/tertulia/server.log
# The first start creates thousands of tables.
READY_SECONDS=300
STORE_SECONDS=10

AS_TERTULIA=(--reuid tertulia --regid tertulia --init-groups)

daemon() { start-stop-daemon --quiet --pidfile "$PID_FILE" --name tertulia-server --user tertulia "$@"; }

is_running() {
    if has_systemd; then [[ $(systemctl show --value -p SubState "$UNIT") == running ]]; else daemon --status; fi
}

stop_server() {
    if has_systemd; then
        systemctl stop "$UNIT"
    elif [[ -e $PID_FILE ]]; then
        daemon --stop --oknodo --retry TERM/60/KILL/5 --remove-pidfile
    fi
}

# checksum_of FOLDER [FIND_TEST…]
checksum_of() { files_in "$@" | (cd "$1" && xargs -0 sha256sum --) | sha256sum; }

checksum_of_inputs() {
    stat -c '%i %s %Y' "$PREFIX/bin/tertulia-server"
    checksum_of "$ETC" ! -name https.pem ! -name bucket.env
}

has_privileged_port() { ((${ROUTER##*:} < 1024)); }

unit_additions() {
    say "# Written by tertulia-setup."
    say "[Service]"
    say "# Notes the configuration of each start, so that tertulia-setup can go back to it."
    say "ExecStartPre=-+/bin/sh -c 'rm -rf $STARTED && cp -a $ETC/. $STARTED && cp -pL --remove-destination $CONFIG $STARTED'"
    if has_privileged_port; then printf '%s=CAP_NET_BIND_SERVICE\n' CapabilityBoundingSet AmbientCapabilities; fi
}

start_daemon() {
    local rights=("${AS_TERTULIA[@]}")
    if has_privileged_port; then rights+=(--inh-caps +net_bind_service --ambient-caps +net_bind_service); fi
    ulimit -n "$(ulimit -Hn)"
    daemon --start --background --no-close --make-pidfile --umask 077 \
        --startas "$(command -v setpriv)" -- "${rights[@]}" "$PREFIX/bin/tertulia-server" --config "$CONFIG" --id 1
    # The process has another name and user until setpriv has started the program.
    for _ in {1..50}; do if is_running; then break; else sleep 0.1; fi; done
}

start_server() {
    has_systemd || has start-stop-daemon ||
        die "there is no systemd: run \`tertulia-server --id 1\` as the user tertulia, then \`tertuliactl init\` as root"
    local inputs
    inputs=$(checksum_of_inputs)
    if is_running; then
        if [[ $(cat "$STARTED_WITH" 2>/dev/null) == "$inputs" ]]; then
            # The server has finished starting, so use a shorter timeout.
            if [[ -e $KNOWN_STORE ]] && router_is_ready &>/dev/null; then READY_SECONDS=30; fi
            return
        fi
        say "stopping the server: its program or configuration has changed"
        stop_server
    fi
    say "starting the server"
    say "$inputs" >"$STARTED_WITH"
    unit_additions | put_file "/etc/systemd/system/$UNIT.d/setup.conf" -D -m 644
    if has_systemd; then
        systemctl daemon-reload
        systemctl enable --quiet "$UNIT"
        systemctl restart "$UNIT"
    else
        install -d -m 750 "${LOG%/*}"
        in_environment start_daemon </dev/null >>"$LOG" 2>&1 8>&- 9>&-
    fi
}

# schedule JOB FILE PERIOD: runs the job's timer if the configuration has the file.
schedule() {
    if has_systemd; then
        local verb=disable
        if [[ -e $ETC/$2 ]]; then verb=enable; fi
        systemctl "$verb" --quiet --now "tertulia-job-$1.timer"
    elif [[ -e $ETC/$2 ]]; then
        say "There is no systemd: have cron run \`tertulia-setup --job $1\` every $3."
    fi
}

# give_up REASON: prints the end of the server's log and exits.
give_up() {
    if has_systemd; then journalctl --quiet --no-pager -o cat -n 5 -u "$UNIT"; else tail -n 5 "$LOG"; fi >&2
    die "$1"
}

# wait_for WHAT COMMAND…: retries a tertuliactl command, or a similar one. Gives up on a timeout, a lasting error, or if
# the server stops.
wait_for() {
    local what=$1 began=$SECONDS store_seen=$SECONDS output
    shift
    until output=$("$@" 2>&1); do
        [[ $output == *"store "*" does not answer"* ]] || store_seen=$SECONDS
        is_running || give_up "the server has stopped; the end of its log is above"
        ((SECONDS - store_seen < STORE_SECONDS)) || give_up "the server cannot use the database; the end of its log is above"
        # Postgres may take a moment to notice that the former server has stopped.
        [[ $output != *" rejected the request: "* ]] || ((SECONDS - began < STORE_SECONDS)) || die "could not $what: $output"
        ((SECONDS - began < READY_SECONDS)) || give_up "could not $what: $output"
        sleep 0.2
    done
}

# A cluster has all features a few seconds after an upgrade, unless cluster.level_max holds it back.
level_has_risen() {
    if [[ -n $(in_environment printenv TERTULIA__CLUSTER__LEVEL_MAX) ]] || grep -q '^[^#]*level_max' "$CONFIG"; then return; fi
    ctl status | awk '{ print } $1 == "level" { cluster = $2 + 0 } $1 == "node-1" { node = $3 } END { exit cluster != node }'
}

# Whether the router is ready and reaches the node and Redis.
router_is_ready() (
    local host=${ROUTER%:*} answer
    exec 3<>"/dev/tcp/${host//[][]/}/${ROUTER##*:}" || exit 1
    printf 'GET /health/ready HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n' "$ROUTER" >&3
    IFS= read -rt 5 -d '' answer <&3 || true
    say "${answer##*$'\n'}"
    [[ $answer == "HTTP/1.1 200"*'"warnings":[]'* ]]
)
