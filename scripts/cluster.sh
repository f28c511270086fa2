# shellcheck shell=bash
# Starting, stopping and asking the processes of a cluster on this machine. Sourced by lib.sh, never run. Every function is
# idempotent.

# Seconds that a process gets to become ready, or to stop when asked to.
READY_SECONDS=60
# As systemd and Kubernetes have it: above the longest drain.
STOP_SECONDS=60
# Postgres syncs every file that has changed first: some fifty for each slot after a cluster was made.
POSTGRES_STOP_SECONDS=600
# A log above this size is put aside (one older copy is kept) when its process starts.
LOG_BYTES_MAX=$((64 * 1024 * 1024))

# --- one process -----------------------------------------------------------------------------------------------------

# A pid file holds the pid and the process's start time, so that a reused pid is never taken for ours.
# Asked many times a second while something starts or stops, so without starting a program. A zombie has none.
start_time() {
    local stat fields
    read -r stat 2>/dev/null <"/proc/$1/stat" || return 0
    read -ra fields <<<"${stat##*) }"
    [[ ${fields[0]} == Z ]] || printf '%s\n' "${fields[19]}"
}

pid_of() {
    local pid started
    { read -r pid && read -r started; } 2>/dev/null <"$DATA/run/$1.pid" || return 1
    [[ -n $started && $(start_time "$pid") == "$started" ]] || return 1
    printf '%s' "$pid"
}

# spawn NAME COMMAND…: in the background, in a session of its own, with all the open files it may have.
spawn() {
    local name=$1 log=$DATA/log/$1.log pid
    shift
    if [[ -f $log && $(stat -c %s "$log") -gt $LOG_BYTES_MAX ]]; then mv -f "$log" "$log.1"; fi
    ulimit -n "$(ulimit -Hn)"
    # 9 is the lock of the calling script: it must not outlive it.
    setsid "$@" </dev/null >>"$log" 2>&1 9>&- &
    pid=$!
    printf '%s\n%s\n' "$pid" "$(start_time "$pid")" >"$DATA/run/$name.pid"
}

# wait_until NAME COMMAND…: until the command succeeds; fails with the log's end when the process dies or takes too long.
wait_until() {
    local name=$1 deadline=$((SECONDS + READY_SECONDS))
    shift
    until "$@"; do
        if ! pid_of "$name" >/dev/null || ((SECONDS >= deadline)); then
            tail -n 15 "$DATA/log/$name.log" >&2 || true
            die "$name did not become ready; its log is $DATA/log/$name.log"
        fi
        sleep 0.1
    done
}

# takes_connections PORT: whether anybody on this machine does there.
takes_connections() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

# http_get HOST:PORT PATH: prints the answer, with its head. No curl needed.
http_get() (
    exec 2>/dev/null
    exec 3<>"/dev/tcp/${1%:*}/${1##*:}" || exit 1
    printf 'GET %s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n' "$2" "$1" >&3
    IFS= read -rt 5 -d '' answer <&3 || true
    printf '%s' "$answer"
)

# http_ok HOST:PORT PATH [TEXT]: whether a GET is answered with 200, and with TEXT in the answer.
http_ok() { [[ $(http_get "$1" "$2") == "HTTP/1.1 200"*"${3-}"* ]]; }

# stop_process NAME [SIGNAL]: asks, waits, and kills what does not go.
stop_process() {
    local name=$1 signal=${2:-TERM} pid deadline=$((SECONDS + STOP_SECONDS))
    if [[ $name == postgres || $name == standby ]]; then deadline=$((SECONDS + POSTGRES_STOP_SECONDS)); fi
    if pid=$(pid_of "$name"); then
        kill -s CONT "$pid" 2>/dev/null || true
        kill -s "$signal" "$pid" 2>/dev/null || true
        while pid_of "$name" >/dev/null; do
            if ((SECONDS >= deadline)); then
                say "$name does not stop: killing it"
                kill -s KILL "$pid" 2>/dev/null || true
                deadline=$((SECONDS + STOP_SECONDS))
            fi
            sleep 0.05
        done
    fi
    rm -f "$DATA/run/$name.pid"
}

# --- the cluster's processes -----------------------------------------------------------------------------------------

# Reads what runs where from the configuration, through the one program that knows how to.
read_endpoints() {
    NODES=() ROUTERS=() WORKERS=() DATABASES=() CONFIGURED_BUCKET=''
    declare -gA ADDRESS
    local endpoints kind id rest
    # What is wrong with the configuration, it says itself.
    endpoints=$(ctl endpoints) || exit 1
    while read -r kind id rest; do
        case $kind in
            node) NODES+=("$id") ADDRESS[node-$id]=$rest ;;
            router) ROUTERS+=("$id") ADDRESS[router-$id]=$rest ;;
            worker) WORKERS+=("$id") ADDRESS[worker-$id]=$rest ;;
            store)
                read -r PG_HOST PG_PORT PG_USER database <<<"$rest" && DATABASES+=("$database")
                if has_standby; then tell_of_standby "$id"; fi
                ;;
            redis) REDIS_ADDRESS=$id ;;
            bucket) CONFIGURED_BUCKET="$id ($rest)" ;;
        esac
    done <<<"$endpoints"
    [[ ${#NODES[@]} -gt 0 && ${#ROUTERS[@]} -gt 0 ]] || die "no nodes or no routers in $CONFIG"
}

# Whether the stores have a standby here: scripts/up --replicas.
has_standby() { [[ -e $DATA/replicas ]]; }

# tell_of_standby STORE: the processes that are started from here on, by way of the environment.
tell_of_standby() {
    export "TERTULIA__STORES__$1__DSN=host=$PG_HOST,$PG_HOST port=$PG_PORT,$((PG_PORT + 1)) user=$PG_USER dbname=$database"
    export "TERTULIA__STORES__$1__COPIES=2"
}

# Whether all that has the same number is one process here: scripts/up --together.
is_together() { [[ -e $DATA/together ]]; }

role_names() {
    local id
    for id in "${NODES[@]}"; do printf 'node-%s\n' "$id"; done
    for id in "${ROUTERS[@]}"; do printf 'router-%s\n' "$id"; done
    for id in "${WORKERS[@]}"; do printf 'worker-%s\n' "$id"; done
}

# process_of ROLE: node-1 is itself, or a part of server-1.
process_of() { if is_together; then printf 'server-%s' "${1#*-}"; else printf '%s' "$1"; fi; }

own_names() {
    local role
    for role in $(role_names); do printf '%s\n' "$(process_of "$role")"; done | awk '!seen[$0]++'
}

process_names() {
    printf 'postgres\nredis\n'
    if has_standby; then printf 'standby\n'; fi
    if has_own_bucket; then printf 'bucket\n'; fi
    own_names
}

is_ready() {
    case $1 in
        postgres) "$PG_BIN/pg_isready" -q -h "$PG_HOST" -p "$PG_PORT" -d postgres -U "$PG_USER" ;;
        standby) "$PG_BIN/pg_isready" -q -h "$PG_HOST" -p "$((PG_PORT + 1))" -d postgres -U "$PG_USER" && is_synchronous ;;
        prometheus) http_ok "$(<"$DATA/prometheus/address")" /-/ready ;;
        grafana) http_ok "$GRAFANA_ADDRESS" /api/health ;;
        redis) [[ $(redis-cli -h "${REDIS_ADDRESS%:*}" -p "${REDIS_ADDRESS##*:}" ping 2>/dev/null) == PONG ]] ;;
        bucket) [[ -e $DATA/bucket/address ]] && pid_of bucket >/dev/null ;;
        server-*)
            local role
            for role in $(role_names); do
                [[ ${role#*-} != "${1#*-}" ]] || is_ready "$role" || return 1
            done
            ;;
        *) http_ok "${ADDRESS[$1]}" /health/ready ;;
    esac
}

# slots_missing NODE: how many of its slots it has not taken over yet. Fails where it does not say that there are any.
slots_missing() { [[ $(http_get "${ADDRESS[$1]}" /health/ready) =~ ([0-9]+)" of "[0-9]+" slots" ]] && say "${BASH_REMATCH[1]}"; }

# has_fewer_missing NODE COUNT
has_fewer_missing() {
    local missing
    if missing=$(slots_missing "$1"); then ((missing < $2)); else is_ready "$1"; fi
}

# wait_for_slots NODE: for as long as it gets on. To make the tables of thousands of slots takes minutes.
wait_for_slots() {
    local missing=1000000
    while wait_until "$(process_of "$1")" has_fewer_missing "$1" "$missing" && missing=$(slots_missing "$1"); do
        say "$1 has $missing slots left to take over"
    done
}

# reaches_all ROUTER: whether it is connected to every node that owns slots.
reaches_all() {
    http_ok "${ADDRESS[$1]}" /health/ready '"warnings":[]'
}

# Whether nodes have given each other their shares back. Slots that an operator has not had moved to other stores stay where they are.
is_settled() { [[ $(ctl plan 2>/dev/null) =~ "every slot is where it should be"|" 0 to change owner" ]]; }

# start NAME: does nothing where it runs already. Does not wait.
start() {
    if pid_of "$1" >/dev/null; then return; fi
    case $1 in
        postgres) start_postgres ;;
        standby) start_standby ;;
        redis) start_redis ;;
        bucket) start_bucket ;;
        prometheus) start_prometheus ;;
        grafana) start_grafana ;;
        *)
            tune_for_this_machine
            (
                use_own_bucket
                spawn "$1" "$BIN/tertulia-${1%-*}" --config "$CONFIG" --id "${1#*-}"
            )
            ;;
    esac
    say "started $1"
}

# What the environment has already, wins.
tune_for_this_machine() {
    : "${TERTULIA__NODE__WORKER_THREADS=$(worker_threads)}"
    : "${TERTULIA__ROUTER__WORKER_THREADS=$(worker_threads)}"
    : "${TERTULIA__WORKER__WORKER_THREADS=$(worker_threads)}"
    # All clients are this machine's own, and scripts/bench opens sessions as fast as it can: that is no storm.
    : "${TERTULIA__ROUTER__HANDSHAKES_PER_SECOND=10000}"
    # And each of its people sends more than people do.
    : "${TERTULIA__LIMITS__ENABLED=false}"
    export TERTULIA__{NODE,ROUTER,WORKER}__WORKER_THREADS TERTULIA__ROUTER__HANDSHAKES_PER_SECOND TERTULIA__LIMITS__ENABLED
    # The chat page suggests people by name. A release whose configuration has no such section would refuse the key.
    if grep -q '^\[search\]' "$CONFIG"; then export TERTULIA__SEARCH__PEOPLE=${TERTULIA__SEARCH__PEOPLE-true}; fi
}

# Threads for each node and router: they share this machine's cores, where a process on a machine of its own takes one a
# core. With more they get in each other's way.
worker_threads() {
    local threads=$(($(nproc) / (${#NODES[@]} + ${#ROUTERS[@]})))
    echo $((threads > 0 ? threads : 1))
}

# Postgres refuses to run as root: there it runs as the package's own user.
PG_RUN=()
if [[ $EUID == 0 ]]; then PG_RUN=(setpriv --reuid=postgres --regid=postgres --init-groups --); fi

# Makes the database folder, once; prints where it is.
postgres_dir() {
    local dir=$DATA/postgres elsewhere
    if [[ ! -e $dir ]]; then
        mkdir -m 700 "$dir"
        if [[ $EUID == 0 ]]; then
            id postgres >/dev/null 2>&1 || die "no user 'postgres' to run PostgreSQL as (as root it does not run)"
            chown postgres: "$dir"
            # A checkout under /root, say, is closed to other users: the database then lives elsewhere, behind a link.
            if ! "${PG_RUN[@]}" test -w "$dir" 2>/dev/null; then
                elsewhere=/var/tmp/tertulia-$(printf '%s' "$DATA" | sha256sum | cut -c1-12)
                rmdir "$dir"
                install -d -m 700 -o postgres -g postgres "$elsewhere"
                ln -s "$elsewhere" "$dir"
            fi
        fi
    fi
    readlink -f "$dir"
}

# make_database FOLDER LOG PROGRAM ARGUMENT…: once. Renamed last: a half-made folder is never taken for a whole one.
make_database() {
    local folder=$1 log=$2 program=$3
    shift 3
    rm -rf "$folder.new"
    "${PG_RUN[@]}" "$PG_BIN/$program" --pgdata="$folder.new" --username="$PG_USER" "$@" >>"$log" 2>&1 ||
        die "$program failed; see $log"
    # What was copied has the line already.
    "${PG_RUN[@]}" sh -c "grep -q tertulia.conf '$folder.new/postgresql.conf' ||
        echo \"include '../tertulia.conf'\" >>'$folder.new/postgresql.conf'"
    mv "$folder.new" "$folder"
}

# At every start, so that it follows the configuration and these scripts.
configure_postgres() {
    local dir
    dir=$(postgres_dir)
    postgres_settings "$dir" | "${PG_RUN[@]}" tee "$dir/tertulia.conf" >/dev/null
}

start_postgres() {
    local dir log=$DATA/log/postgres.log
    dir=$(postgres_dir)
    # From the root folder: the user postgres may have no access to ours.
    cd / || return
    if [[ ! -f $dir/data/PG_VERSION ]]; then
        make_database "$dir/data" "$log" initdb --auth=trust --encoding=UTF8 --locale=C
    fi
    configure_postgres
    # One that was just killed leaves children, which keep the next from starting until they have noticed.
    local deadline=$((SECONDS + STOP_SECONDS))
    until is_ready postgres || ((SECONDS >= deadline)); do
        pid_of postgres >/dev/null || spawn postgres "${PG_RUN[@]}" "$PG_BIN/postgres" -D "$dir/data"
        sleep 0.2
    done
    cd "$ROOT" || return
}

# Of all stores: a copy of the primary, which it then follows. Wants the primary up.
start_standby() {
    local dir log=$DATA/log/standby.log
    dir=$(postgres_dir)
    cd / || return
    if [[ ! -f $dir/standby/PG_VERSION ]]; then
        # Of a copy that was broken off.
        psql_admin -c "SELECT pg_drop_replication_slot('standby') FROM pg_replication_slots WHERE slot_name = 'standby'" >>"$log"
        make_database "$dir/standby" "$log" pg_basebackup --host="$PG_HOST" --port="$PG_PORT" --checkpoint=fast \
            --write-recovery-conf --create-slot --slot=standby
    fi
    spawn standby "${PG_RUN[@]}" "$PG_BIN/postgres" -D "$dir/standby" -c port="$((PG_PORT + 1))" -c cluster_name=standby \
        -c synchronous_standby_names= -c hot_standby_feedback=on
    cd "$ROOT" || return
}

# Whether commits wait for the standby.
is_synchronous() {
    [[ $(psql_admin -c "SELECT sync_state FROM pg_stat_replication WHERE application_name = 'standby'") == sync ]]
}

# For a development machine of two cores. Durability is not negotiable: fsync and synchronous_commit stay on.
postgres_settings() {
    # A Unix socket's path may have 107 bytes.
    local sockets=
    if ((${#1} < 80)); then sockets=$1; fi
    cat <<END
listen_addresses = '$PG_HOST'
port = $PG_PORT
unix_socket_directories = '$sockets'
max_connections = 200
# The tables have one partition per slot: one migration locks them all.
max_locks_per_transaction = 512
fsync = on
synchronous_commit = on
$(if has_standby; then say "synchronous_standby_names = 'standby'"; fi)
wal_level = logical
$(archive_settings "$1")
max_wal_senders = 32
max_replication_slots = 32
max_worker_processes = 32
max_logical_replication_workers = 24
shared_buffers = 512MB
wal_buffers = 16MB
min_wal_size = 1GB
max_wal_size = 4GB
checkpoint_timeout = 15min
# After a crash it would sync each of many thousand files by itself: see docs/RECOVERY.md.
recovery_init_sync_method = syncfs
# What people write comes as parameters, and has no place in a log of slow statements.
log_parameter_max_length = 0
# Statements are short: compiling them or showing them in the process list costs more than it gives.
jit = off
update_process_title = off
autovacuum_max_workers = 2
END
}

create_databases() {
    local database
    for database in "${DATABASES[@]}"; do
        [[ $(psql_admin -c "SELECT 1 FROM pg_database WHERE datname = '$database'") == 1 ]] ||
            psql_admin -c "CREATE DATABASE \"$database\"" >/dev/null
    done
}

psql_admin() { "$PG_BIN/psql" -XAtq -v ON_ERROR_STOP=1 -h "$PG_HOST" -p "$PG_PORT" -U "$PG_USER" -d postgres "$@"; }

start_redis() {
    mkdir -p "$DATA/redis"
    cat >"$DATA/redis/redis.conf" <<END
bind ${REDIS_ADDRESS%:*}
port ${REDIS_ADDRESS##*:}
dir "$DATA/redis"
save ""
appendonly yes
appendfsync everysec
END
    spawn redis redis-server "$DATA/redis/redis.conf"
}

# --- files -----------------------------------------------------------------------------------------------------------

# The bucket takes the first free port from here on, so that several clusters can run on one machine.
BUCKET_PORT=${TERTULIA_BUCKET_PORT:-7401}
BUCKET_PORTS=99

# Whether this cluster has an S3 server of its own. Packages do not contain the program.
has_own_bucket() {
    [[ -z $CONFIGURED_BUCKET && ${TERTULIA__ATTACHMENTS__ENABLED:-} != false && -x $BIN/tertulia-bucket ]]
}

any_router_runs() {
    local id
    for id in "${ROUTERS[@]}"; do
        if pid_of "$(process_of "router-$id")" >/dev/null; then return; fi
    done
    return 1
}

start_bucket() {
    local dir=$DATA/bucket ports=(--port "$BUCKET_PORT" --tries "$BUCKET_PORTS")
    if any_router_runs; then
        if [[ -e $dir/router.env ]]; then
            # They know it by the port that it had.
            ports=(--port "$(sed -n 's/^TERTULIA__ATTACHMENTS__ENDPOINT=.*://p' "$dir/router.env")")
        else
            say "the routers were started without a bucket: they accept files after scripts/rolling-restart"
        fi
    fi
    rm -f "$dir/address"
    spawn bucket "$BIN/tertulia-bucket" --dir "$dir" "${ports[@]}"
}

# Exports the bucket's settings. Call it in a subshell: read_endpoints would take them for the operator's own.
use_own_bucket() {
    local setting
    if ! has_own_bucket || [[ ! -e $DATA/bucket/router.env ]]; then return; fi
    while read -r setting; do export "${setting?}"; done <"$DATA/bucket/router.env"
}

# --- watching it -----------------------------------------------------------------------------------------------------

PROMETHEUS_PORT=9090
GRAFANA_ADDRESS=127.0.0.1:3000

# Scrapes the cluster of $CONFIG, which may be another than that of deploy/prometheus/prometheus.yml, by the same rules.
configure_prometheus() {
    local folder=$DATA/prometheus rules=$ROOT/deploy/prometheus kind name
    mkdir -p "$folder"
    {
        printf 'global: {scrape_interval: 5s, evaluation_interval: 5s}\n'
        printf 'rule_files: ["%s/rules.yml", "%s/alerts.yml"]\nscrape_configs:\n' "$rules" "$rules"
        for kind in node router worker; do
            printf '  - job_name: tertulia-%s\n    static_configs:\n' "$kind"
            for name in $(role_names); do
                [[ $name == "$kind"-* ]] || continue
                printf '      - {targets: ["%s"], labels: {process: %s}}\n' "${ADDRESS[$name]}" "$name"
            done
        done
    } >"$folder/prometheus.yml"
}

start_prometheus() {
    local folder=$DATA/prometheus
    configure_prometheus
    if http_ok "127.0.0.1:$PROMETHEUS_PORT" /-/ready; then
        die "another Prometheus has port $PROMETHEUS_PORT: --prometheus-port takes another"
    fi
    printf '127.0.0.1:%s\n' "$PROMETHEUS_PORT" >"$folder/address"
    spawn prometheus prometheus --config.file="$folder/prometheus.yml" --storage.tsdb.path="$folder/data" \
        --storage.tsdb.retention.time=2d --web.listen-address="127.0.0.1:$PROMETHEUS_PORT"
}

# Whoever is on this machine may look, without signing in.
start_grafana() {
    if http_ok "$GRAFANA_ADDRESS" /api/health; then die "another Grafana has $GRAFANA_ADDRESS"; fi
    mkdir -p "$DATA/grafana"
    spawn grafana env TERTULIA_PROMETHEUS="http://$(<"$DATA/prometheus/address")" \
        TERTULIA_DASHBOARDS="$ROOT/deploy/grafana/dashboards" GF_PATHS_PROVISIONING="$ROOT/deploy/grafana/provisioning" \
        GF_PATHS_DATA="$DATA/grafana" GF_SERVER_HTTP_ADDR="${GRAFANA_ADDRESS%:*}" \
        GF_SERVER_HTTP_PORT="${GRAFANA_ADDRESS##*:}" GF_AUTH_ANONYMOUS_ENABLED=true \
        grafana-server --homepath=/usr/share/grafana
}
