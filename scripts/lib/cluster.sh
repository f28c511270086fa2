# shellcheck shell=bash
# Starts, stops and queries the processes of a local cluster. Sourced by base.sh; do not run it. Every function is idempotent.

# Time allowed for a process to become ready.
READY_SECONDS=60
# Time allowed for a process to stop. Longer than the longest drain, and the same as in the systemd and Kubernetes files.
STOP_SECONDS=60
# Postgres syncs every changed file before it stops, which takes minutes on a slow disk.
POSTGRES_STOP_SECONDS=600
# A larger log is rotated when its process starts. One old copy is kept.
LOG_BYTES_MAX=$((64 * 1024 * 1024))

# --- one process -----------------------------------------------------------------------------------------------------

# start_time PID: prints the process's start time, or nothing for a zombie. Pid files hold it next to the pid, so that a reused pid
# is never mistaken for ours. Uses only builtins, because it is polled many times a second during starts and stops.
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

# spawn NAME COMMAND…: runs the command in the background, in its own session, with the highest allowed open-file limit.
spawn() {
    local name=$1 log=$DATA/log/$1.log pid
    shift
    if [[ -f $log && $(stat -c %s "$log") -gt $LOG_BYTES_MAX ]]; then mv -f "$log" "$log.1"; fi
    ulimit -n "$(ulimit -Hn)"
    # Close descriptor 9, the calling script's lock, so that the lock does not outlive the script.
    setsid "$@" </dev/null >>"$log" 2>&1 9>&- &
    pid=$!
    printf '%s\n%s\n' "$pid" "$(start_time "$pid")" >"$DATA/run/$name.pid"
}

# wait_until NAME COMMAND…: waits until the command succeeds. If the process dies or time runs out, prints the end of its log and
# exits.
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

# takes_connections PORT: whether a local process listens on the port.
takes_connections() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

# http_get HOST:PORT PATH: prints the response, including its headers. Does not need curl.
http_get() (
    exec 2>/dev/null
    exec 3<>"/dev/tcp/${1%:*}/${1##*:}" || exit 1
    printf 'GET %s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n' "$2" "$1" >&3
    IFS= read -rt 5 -d '' answer <&3 || true
    printf '%s' "$answer"
)

# http_ok HOST:PORT PATH [TEXT]: whether a GET returns 200 and the response contains TEXT.
http_ok() { [[ $(http_get "$1" "$2") == "HTTP/1.1 200"*"${3-}"* ]]; }

# stop_process NAME [SIGNAL]: sends the signal and waits. Kills the process if it does not stop in time.
stop_process() {
    local name=$1 signal=${2:-TERM} pid deadline=$((SECONDS + STOP_SECONDS))
    if [[ $name == postgres || $name == standby ]]; then deadline=$((SECONDS + POSTGRES_STOP_SECONDS)); fi
    if pid=$(pid_of "$name"); then
        kill -s CONT "$pid" 2>/dev/null || true
        kill -s "$signal" "$pid" 2>/dev/null || true
        while pid_of "$name" >/dev/null; do
            if ((SECONDS >= deadline)); then
                say "$name did not stop in time: killing it"
                kill -s KILL "$pid" 2>/dev/null || true
                deadline=$((SECONDS + STOP_SECONDS))
            fi
            sleep 0.05
        done
    fi
    rm -f "$DATA/run/$name.pid"
}

# --- the cluster's processes -----------------------------------------------------------------------------------------

# Reads the processes and their addresses from the configuration, which tertuliactl parses.
read_endpoints() {
    NODES=() ROUTERS=() WORKERS=() DATABASES=() CONFIGURED_BUCKET=''
    declare -gA ADDRESS ADMIN_ADDRESS
    local endpoints kind id rest
    # tertuliactl prints configuration errors itself.
    endpoints=$(ctl endpoints) || exit 1
    while read -r kind id rest; do
        case $kind in
            node) NODES+=("$id") ADDRESS[node-$id]=$rest ADMIN_ADDRESS[node-$id]=$rest ;;
            router) ROUTERS+=("$id") ADDRESS[router-$id]=$rest ;;
            router-admin) ADMIN_ADDRESS[router-$id]=$rest ;;
            worker) WORKERS+=("$id") ADDRESS[worker-$id]=$rest ADMIN_ADDRESS[worker-$id]=$rest ;;
            store)
                read -r PG_HOST PG_PORT PG_USER database <<<"$rest" && DATABASES+=("$database")
                if has_standby; then add_standby_to_store "$id"; fi
                ;;
            redis) REDIS_ADDRESS=$id ;;
            bucket) CONFIGURED_BUCKET="$id ($rest)" ;;
        esac
    done <<<"$endpoints"
    [[ ${#NODES[@]} -gt 0 && ${#ROUTERS[@]} -gt 0 ]] || die "no nodes or no routers in $CONFIG"
}

# Whether the stores have a standby (scripts/up --replicas).
has_standby() { [[ -e $DATA/replicas ]]; }

# add_standby_to_store STORE: adds the standby to the store's settings, in the environment of processes started from now on.
add_standby_to_store() {
    local options
    options=$(sed -n "s/[\\']/\\\\&/g; s/^store-options $1 \(.*\)/ options='\1'/p" <<<"$endpoints")
    export "TERTULIA__STORES__$1__DSN=host=$PG_HOST,$PG_HOST port=$PG_PORT,$((PG_PORT + 1)) user=$PG_USER dbname=$database$options"
    export "TERTULIA__STORES__$1__COPIES=2"
}

# Whether the roles with the same id share one process (scripts/up --together).
is_together() { [[ -e $DATA/together ]]; }

role_names() {
    local id
    for id in "${NODES[@]}"; do printf 'node-%s\n' "$id"; done
    for id in "${ROUTERS[@]}"; do printf 'router-%s\n' "$id"; done
    for id in "${WORKERS[@]}"; do printf 'worker-%s\n' "$id"; done
}

# process_of ROLE: prints the process that runs the role. For node-1 that is node-1, or server-1 with --together.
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

# slots_missing NODE: prints how many of its slots the node has yet to take over. Fails if the node reports none.
slots_missing() { [[ $(http_get "${ADDRESS[$1]}" /health/ready) =~ ([0-9]+)" of "[0-9]+" slots" ]] && say "${BASH_REMATCH[1]}"; }

# Prints how many slots have their tables, in all stores together. A store that is new or does not answer counts as none.
slots_made() {
    local database count total=0
    local -x PGCONNECT_TIMEOUT=5 PGOPTIONS='-c statement_timeout=5s'
    for database in "${DATABASES[@]}"; do
        count=$(psql_admin -d "$database" 2>/dev/null <<<"SELECT 'SELECT count(*) FROM ' || oid::regclass
            FROM pg_class WHERE relname = 'slot_fence' LIMIT 1 \\gexec") || count=0
        total=$((total + count))
    done
    say "$total"
}

# has_come_further NODE MISSING MADE SINCE: whether the node is ready, lacks fewer than MISSING slots, or more than MADE
# slots have their tables. A node reports slots in batches, which can take minutes each on a slow machine. Counting
# tables costs more, so it starts ten seconds after SINCE.
has_come_further() {
    local missing
    if missing=$(slots_missing "$1"); then
        ((missing < $2)) || { ((SECONDS >= $4 + 10)) && (($(slots_made) > $3)); }
    else
        is_ready "$1"
    fi
}

# wait_for_slots NODE: waits as long as there is progress. Creating the tables of thousands of slots takes minutes.
wait_for_slots() {
    local missing=1000000 made=0
    while wait_until "$(process_of "$1")" has_come_further "$1" "$missing" "$made" "$SECONDS" && missing=$(slots_missing "$1"); do
        made=$(slots_made)
        say "$1 has $missing slots left to take over; the stores have the tables of $made slots"
    done
}

# reaches_all ROUTER: whether it is connected to every node that owns slots.
reaches_all() {
    http_ok "${ADDRESS[$1]}" /health/ready '"warnings":[]'
}

# Whether every node has its share of slots again. Pending moves between stores are ignored: only an operator starts those.
is_settled() { [[ $(ctl plan 2>/dev/null) =~ "every slot is where it should be"|" 0 to change owner" ]]; }

# start NAME: starts the process unless it is running. Does not wait until it is ready.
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
            open_for_development
            (
                use_own_bucket
                use_app_settings
                spawn "$1" "$BIN/tertulia-${1%-*}" --config "$CONFIG" --id "${1#*-}"
            )
            ;;
    esac
    say "started $1"
}

# Sets defaults for a local cluster. Variables that are already set take precedence.
tune_for_this_machine() {
    : "${TERTULIA__NODE__WORKER_THREADS=$(worker_threads)}"
    : "${TERTULIA__ROUTER__WORKER_THREADS=$(worker_threads)}"
    : "${TERTULIA__WORKER__WORKER_THREADS=$(worker_threads)}"
    # All clients are local, and scripts/bench opens sessions as fast as it can. Do not throttle that as a reconnect storm.
    : "${TERTULIA__ROUTER__HANDSHAKES_PER_SECOND=10000}"
    export TERTULIA__{NODE,ROUTER,WORKER}__WORKER_THREADS TERTULIA__ROUTER__HANDSHAKES_PER_SECOND
    # A proxy could reach neither the bucket nor a local webhook receiver.
    local own
    own=localhost,127.0.0.0/8,::1,$(lan_address)
    [[ ${NO_PROXY:-} == *"$own" ]] || export NO_PROXY=${NO_PROXY:-${no_proxy:-}},$own
}

# Exports the keys that a development cluster opens, except those that a variable or the configuration sets.
open_for_development() {
    local key value variable
    while read -r key _ value; do
        variable=TERTULIA__${key//./__} && variable=${variable^^}
        [[ -v $variable ]] || is_configured "$key" || export "$variable=${value//\"/}"
    done < <(grep '^[a-z]' "$ROOT/server/src/dev/opened.toml")
    # If the chat has the development sign-in, the moderation desk gets it too, unless the cluster is open to the LAN.
    if [[ -n ${TERTULIA__AUTH__DEV_SIGNING_KEY_FILE:-} && -z $(lan_address) ]] && grep -q '^\[desk\]' "$CONFIG"; then
        export TERTULIA__DESK__DEV_SIGN_IN=${TERTULIA__DESK__DEV_SIGN_IN-true}
    fi
}

# is_configured SECTION.KEY: whether the configuration has a line for this key.
is_configured() {
    awk -F '[][ =]+' -v wanted="$1" '/^\[/ { section = $2 "." } section $1 == wanted { found = 1 } END { exit !found }' "$CONFIG"
}

# Prints the number of threads per process. The default, one per core, suits a dedicated machine. Here nodes and routers share the
# cores, and more threads would only compete.
worker_threads() {
    local threads=$(($(nproc) / (${#NODES[@]} + ${#ROUTERS[@]})))
    echo $((threads > 0 ? threads : 1))
}

# Postgres refuses to run as root, so root runs it as the package's user, postgres.
PG_RUN=()
if [[ $EUID == 0 ]]; then PG_RUN=(setpriv --reuid=postgres --regid=postgres --init-groups --); fi

# Creates the database folder if it is missing, and prints its path.
postgres_dir() {
    local dir=$DATA/postgres elsewhere
    if [[ ! -e $dir ]]; then
        mkdir -m 700 "$dir"
        if [[ $EUID == 0 ]]; then
            id postgres >/dev/null 2>&1 || die "user 'postgres' not found: PostgreSQL cannot run as root"
            chown postgres: "$dir"
            # Other users cannot enter a checkout under /root, for example. Keep the database elsewhere and link to it.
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

# make_database FOLDER LOG PROGRAM ARGUMENT…: creates a Postgres data folder. It is renamed into place last, so that a partial
# folder is never mistaken for a complete one.
make_database() {
    local folder=$1 log=$2 program=$3
    shift 3
    rm -rf "$folder.new"
    "${PG_RUN[@]}" "$PG_BIN/$program" --pgdata="$folder.new" --username="$PG_USER" "$@" >>"$log" 2>&1 ||
        die "$program failed; see $log"
    # A copy of the primary already has the line.
    "${PG_RUN[@]}" sh -c "grep -q tertulia.conf '$folder.new/postgresql.conf' ||
        echo \"include '../tertulia.conf'\" >>'$folder.new/postgresql.conf'"
    mv "$folder.new" "$folder"
}

# Runs at every start, so that the settings follow changes to the configuration and these scripts.
configure_postgres() {
    local dir
    dir=$(postgres_dir)
    postgres_settings "$dir" | "${PG_RUN[@]}" tee "$dir/tertulia.conf" >/dev/null
}

start_postgres() {
    local dir log=$DATA/log/postgres.log
    dir=$(postgres_dir)
    # Run from /, because the user postgres may have no access to the current folder.
    cd / || return
    if [[ ! -f $dir/data/PG_VERSION ]]; then
        make_database "$dir/data" "$log" initdb --auth=trust --encoding=UTF8 --locale=C
    fi
    configure_postgres
    # A killed Postgres leaves child processes that block a new start until they exit, so retry.
    local deadline=$((SECONDS + STOP_SECONDS))
    until is_ready postgres || ((SECONDS >= deadline)); do
        pid_of postgres >/dev/null || spawn postgres "${PG_RUN[@]}" "$PG_BIN/postgres" -D "$dir/data"
        sleep 0.2
    done
    cd "$ROOT" || return
}

# Waits while Postgres plays back a backup: it answers long before it takes writes. Fails if Postgres exits.
wait_for_playback() {
    takes_writes && return
    say "replaying the writes made since the backup"
    until takes_writes; do
        pid_of postgres >/dev/null || return 1
        sleep 0.5
    done
}

takes_writes() { [[ $(psql_admin -c "SELECT pg_is_in_recovery()" 2>/dev/null) == f ]]; }

# Starts one standby for all stores: it copies the primary, then follows it. The primary must be running.
start_standby() {
    local dir log=$DATA/log/standby.log
    dir=$(postgres_dir)
    cd / || return
    if [[ ! -f $dir/standby/PG_VERSION ]]; then
        # Drop the replication slot that an interrupted copy may have left.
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

# Settings for a two-core development machine. fsync and synchronous_commit stay on, so commits are durable.
postgres_settings() {
    # A Unix socket's path is limited to 107 bytes.
    local sockets=
    if ((${#1} < 80)); then sockets=$1; fi
    cat <<END
listen_addresses = '$PG_HOST'
port = $PG_PORT
unix_socket_directories = '$sockets'
max_connections = 200
# Tables have one partition per slot, and a migration locks them all.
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
# A move waits for up to this long if it follows another.
wal_retrieve_retry_interval = 1s
shared_buffers = 512MB
wal_buffers = 16MB
min_wal_size = 1GB
max_wal_size = 4GB
checkpoint_timeout = 15min
# By default, crash recovery syncs many thousands of files one by one: see docs/operate/databases.md.
recovery_init_sync_method = syncfs
# Message content is passed in parameters. Keep it out of the log of slow statements.
log_parameter_max_length = 0
# Statements are short, so compiling them or showing them in the process list is not worth the cost.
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

# The bucket uses the first free port starting at this one, so that several clusters can run on one machine.
BUCKET_PORT=${TERTULIA_BUCKET_PORT:-7401}
BUCKET_PORTS=99

# Whether this cluster runs its own S3 server. Packages do not include that program.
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
            # Running routers still use the previous port.
            ports=(--port "$(sed -n 's/^TERTULIA__ATTACHMENTS__ENDPOINT=.*://p' "$dir/router.env")")
        else
            say "the routers were started without a bucket: they accept files after scripts/rolling-restart"
        fi
    fi
    rm -f "$dir/address"
    spawn bucket "$BIN/tertulia-bucket" --dir "$dir" "${ports[@]}"
}

# Exports the bucket's settings. Call it in a subshell, or read_endpoints would mistake them for a bucket that the operator
# configured.
use_own_bucket() {
    local setting
    if ! has_own_bucket || [[ ! -e $DATA/bucket/router.env ]]; then return; fi
    while read -r setting; do export "${setting?}"; done <"$DATA/bucket/router.env"
}

# --- monitoring ------------------------------------------------------------------------------------------------------

PROMETHEUS_PORT=9090
GRAFANA_ADDRESS=127.0.0.1:3000

# Writes a Prometheus configuration for the cluster in $CONFIG, with the rules in deploy/prometheus. That cluster may differ from
# the one in deploy/prometheus/prometheus.yml.
configure_prometheus() {
    local folder=$DATA/prometheus rules=$ROOT/deploy/prometheus kind name
    mkdir -p "$folder"
    {
        printf 'global: {scrape_interval: 5s, evaluation_interval: 5s}\n'
        printf 'rule_files: ["%s/rules.yml", "%s/alerts.yml"]\nscrape_configs:\n' "$rules" "$rules"
        for kind in node router worker; do
            printf '  - job_name: tertulia-%s\n    static_configs:\n' "$kind"
            for name in $(role_names); do
                [[ $name == "$kind"-* && -n ${ADMIN_ADDRESS[$name]:-} ]] || continue
                printf '      - {targets: ["%s"], labels: {process: %s}}\n' "${ADMIN_ADDRESS[$name]}" "$name"
            done
        done
    } >"$folder/prometheus.yml"
}

start_prometheus() {
    local folder=$DATA/prometheus
    configure_prometheus
    if http_ok "127.0.0.1:$PROMETHEUS_PORT" /-/ready; then
        die "another Prometheus is using port $PROMETHEUS_PORT: choose a different one with --prometheus-port"
    fi
    printf '127.0.0.1:%s\n' "$PROMETHEUS_PORT" >"$folder/address"
    spawn prometheus prometheus --config.file="$folder/prometheus.yml" --storage.tsdb.path="$folder/data" \
        --storage.tsdb.retention.time=2d --web.listen-address="127.0.0.1:$PROMETHEUS_PORT"
}

# Prints the path of Grafana's program, or fails. The `grafana` that its packages put on the PATH is a wrapper, which reads the
# system's configuration, so it comes last.
grafana_program() {
    local program
    program=$(command -v "${GRAFANA_HOME:-/usr/share/grafana}/bin/grafana" || command -v grafana) && realpath "$program"
}

# Local users can view the dashboards without signing in.
start_grafana() {
    local program home
    program=$(grafana_program)
    # Grafana's packages and archives have conf/ beside bin/; other distributions have it in share/grafana.
    home=${program%/*/*}
    [[ -d $home/conf ]] || home=$home/share/grafana
    if http_ok "$GRAFANA_ADDRESS" /api/health; then die "another Grafana is using $GRAFANA_ADDRESS"; fi
    mkdir -p "$DATA/grafana"
    spawn grafana env TERTULIA_PROMETHEUS="http://$(<"$DATA/prometheus/address")" \
        TERTULIA_DASHBOARDS="$ROOT/deploy/grafana/dashboards" GF_PATHS_PROVISIONING="$ROOT/deploy/grafana/provisioning" \
        GF_PATHS_DATA="$DATA/grafana" GF_PATHS_LOGS="$DATA/grafana/log" GF_PATHS_PLUGINS="$DATA/grafana/plugins" \
        GF_SERVER_HTTP_ADDR="${GRAFANA_ADDRESS%:*}" GF_SERVER_HTTP_PORT="${GRAFANA_ADDRESS##*:}" GF_AUTH_ANONYMOUS_ENABLED=true \
        "$program" server --homepath="$home"
}
