# shellcheck shell=bash
# Runs other chat servers beside a cluster of scripts/up, on its Postgres. Sourced by benchmarks; do not run it.

database() { [[ $(psql_admin -c "SELECT 1 FROM pg_database WHERE datname = '$1'") == 1 ]]; }
psql_in() { "$PG_BIN/psql" -Xq -v ON_ERROR_STOP=1 -h "$PG_HOST" -p "$PG_PORT" -U "$PG_USER" -d "$@" >>"$DATA/log/peers.log" 2>&1; }

# spawn_peer NAME PORT COMMAND…
spawn_peer() {
    # The last peer's port stays open while the kernel closes its thousands of sockets.
    local deadline=$((SECONDS + STOP_SECONDS))
    while takes_connections "$2"; do
        ((SECONDS < deadline)) || die "port $2 is in use"
        sleep 0.1
    done
    spawn "peer-$1" "${@:3}"
    wait_until "peer-$1" takes_connections "$2"
}

stop_peers() {
    local file
    for file in "$DATA"/run/peer-*.pid; do
        [[ ! -e $file ]] || stop_process "$(basename "$file" .pid)"
    done
}

create_ejabberd_database() {
    if ! database ejabberd; then
        psql_admin -c 'CREATE DATABASE ejabberd'
        psql_in ejabberd -f /usr/share/ejabberd/sql/pg.sql
    fi
}

# spawn_ejabberd PORT [MODULE…]: runs it directly, not as the distribution's service. Its users and its archive are in Postgres.
spawn_ejabberd() {
    local folder=$DATA/peers/ejabberd programs
    programs=(/usr/lib/*/ejabberd-*/ebin/ejabberd.beam)
    rm -rf "$folder" && mkdir -p "$folder"
    cat >"$folder/ejabberd.yml" <<END
hosts: [localhost]
loglevel: warning
default_db: sql
sql_type: pgsql
sql_server: "$PG_HOST"
sql_port: $PG_PORT
sql_database: ejabberd
sql_username: "$PG_USER"
sql_password: ""
auth_method: sql
# The default of 1,000 is too small for the profiles, and would cost a query for each message.
cache_size: 20000
listen:
  - {port: $1, ip: "127.0.0.1", module: ejabberd_c2s, backlog: 1024}
modules:
  mod_mam: {db_type: sql, default: always}
  mod_stream_mgmt: {}
$(printf '  %s\n' "${@:2}")
END
    spawn_peer ejabberd "$1" env EJABBERD_CONFIG_PATH="$folder/ejabberd.yml" EJABBERD_LOG_PATH="$DATA/log/ejabberd.log" \
        ERL_LIBS="${programs[0]%/*/*/*}" ERL_CRASH_DUMP="$folder/crash" HOME="$folder" \
        erl -noinput +K true +P 250000 +sbwt none +sbwtdcpu none +sbwtdio none -mnesia dir "\"$folder/mnesia\"" -s ejabberd
}
