# shellcheck shell=bash
# --restore and --drill. Both replay the backups in a temporary Postgres, which has no port and only reads from the bucket.

# Exists while the replayed data is being put in place. The instance is then the restore's own, and may be dropped.
RESTORING=$STATE/restoring
# Exists from then on, until the server has started with it.
RESTORED=$STATE/restored
# A running machine archives at least this often: a minute for its timer, and one for archive_timeout.
QUIET_SECONDS=${TERTULIA_SETUP_QUIET_SECONDS:-150}
# The temporary Postgres's folder, once this process owns it.
REPLAY=''

# find_backups FILE: sets VERSION to their version of Postgres, and TARGET to pgBackRest's options for --at.
find_backups() {
    local at first
    TARGET=()
    try_bucket "$1"
    first=$(backup_times | sed -n 1p)
    [[ -n $first ]] || die "there are no backups in this bucket: check the folder in BUCKET"
    VERSION=$(catalogued db-version)
    [[ -x /usr/lib/postgresql/$VERSION/bin/postgres ]] ||
        die "the backups need PostgreSQL $VERSION: apt install postgresql-$VERSION, from apt.postgresql.org if your system lacks it"
    [[ -v OPTIONS[at] ]] || return 0
    at=$(date --date="${OPTIONS[at]}" +%s 2>/dev/null) || die "--at requires a time such as \"2027-01-31 14:05 UTC\""
    ((first < at && at <= EPOCHSECONDS)) || die "--at must be between $(date -u --date="@$first" '+%F %T UTC') and now"
    TARGET=(--type=time "--target=$(date -u --date="@$at" '+%F %T+00')" --target-action=promote --target-timeline=current)
}

replay_ctl() { as_postgres "/usr/lib/postgresql/$VERSION/bin/pg_ctl" --silent --timeout 3600 -D "$REPLAY/data" "$@"; }
replay_sql() { PG_SOCKETS=$REPLAY sql "$@"; }

discard_replay() {
    [[ -n $REPLAY ]] || return 0
    replay_ctl stop --mode immediate &>/dev/null || true
    rm -rf "$REPLAY"
}

require_room() {
    local needed free
    needed=$(grep -oP '"backup-info-size":\K[0-9]+' <<<"$CATALOGUE" | tail -n 1)
    # A gibibyte is for WAL.
    needed=$((needed / 2 ** 20 + 1024))
    free=$(($(df --output=avail -m "$REPLAY" | tail -n 1)))
    ((needed < free)) || die "this needs $needed MiB in ${REPLAY%/*}, which has $free MiB free"
}

# Leaves the temporary Postgres running, and the saved configuration in $SCRATCH/saved.
replay() {
    local last reached
    exec 8>>"$STATE/replay-lock"
    flock --nonblock 8 || die "another restore or drill is running"
    REPLAY=/var/lib/postgresql/tertulia-replay
    discard_replay
    install -d -m 700 -o postgres -g postgres "$REPLAY"
    require_room
    last=$(last_segment)
    say "downloading the backup"
    local own=("--pg1-path=$REPLAY/data" "--lock-path=$REPLAY/lock" "--spool-path=$REPLAY/spool")
    # Postgres takes any exit code up to 125 for the end of the archive, so an unreachable bucket would lose messages silently.
    local fetch="pgbackrest --config=$BACKREST_CONFIG --stanza=tertulia ${own[*]} --archive-async archive-get %f %p"
    backrest "${own[@]}" "${TARGET[@]}" --recovery-option="restore_command=$fetch || exit \$((\$? > 1 ? 126 : 1))" restore ||
        die "the download has failed; run this command again"

    say "replaying the WAL archive"
    say "local all postgres peer" >"$REPLAY/pg_hba.conf"
    : >"$REPLAY/postgresql.conf"
    # These override ALTER SYSTEM. Without an archive_command, Postgres keeps the new timeline's files until it gets one.
    replay_ctl start --log "$REPLAY/log" -o "$(printf -- '-c %s ' "config_file=$REPLAY/postgresql.conf" "hba_file=$REPLAY/pg_hba.conf" \
        listen_addresses= "port=$PG_PORT" "unix_socket_directories=$REPLAY" ssl=off hot_standby=off archive_mode=on archive_command= \
        wal_level=logical max_logical_replication_workers=0 synchronous_standby_names= shared_buffers=128MB \
        max_locks_per_transaction=512 recovery_init_sync_method=syncfs)" || true
    until replay_sql postgres "" 2>/dev/null; do
        if ! replay_ctl status >/dev/null; then
            if grep -q 'recovery ended before configured recovery target' "$REPLAY/log"; then
                die "the archive ends before that time: omit --at for the newest state, whose time --drill prints"
            fi
            grep -vE 'accepting connections|Hot standby|starting up' "$REPLAY/log" | tail -n 12 >&2
            die "Postgres could not replay the archive; the end of its log is above"
        fi
        sleep 1
    done
    MOMENT=$(replay_sql postgres "SELECT to_char(greatest(alive_at, pg_last_xact_replay_timestamp()) AT TIME ZONE 'UTC',
        'YYYY-MM-DD HH24:MI:SS \"UTC\"') FROM tertulia_setup")
    reached=$(replay_sql postgres "SELECT pg_walfile_name(pg_last_wal_replay_lsn() + 1)")
    if [[ ! -v OPTIONS[at] ]] && ((16#${reached:8} < 16#${last:8:16})); then
        die "the archive has a gap after $MOMENT. To restore what came before it, add --at with a time just before that"
    fi
    mkdir "$SCRATCH/saved"
    replay_sql postgres "SELECT tar_base64 FROM tertulia_setup" | base64 -d | tar -C "$SCRATCH/saved" -xz
}

drill() {
    find_backups "$SCRATCH/drill"
    replay
    say "reading every table"
    as_postgres "/usr/lib/postgresql/$VERSION/bin/pg_dump" -h "$REPLAY" -p "$PG_PORT" tertulia >/dev/null
    say "The backups hold the configuration and $(replay_sql tertulia "SELECT count(*) FROM event") events, up to $MOMENT."
}

require_quiet_archive() {
    local last now wait
    last=$(last_segment)
    wait=$((${last#* } + QUIET_SECONDS - EPOCHSECONDS))
    ((wait > 0)) || return 0
    wait=$((wait < QUIET_SECONDS ? wait : QUIET_SECONDS))
    say "waiting $wait s, to see that the former machine has stopped"
    local deadline=$((SECONDS + wait))
    while ((SECONDS < deadline)); do
        sleep 3
        now=$(last_segment)
        [[ $now == "$last" ]] || die "another machine still writes to this bucket. Shut it down first, or test the backups with --drill"
    done
}

require_empty_machine() {
    local version
    version=$(instance_version)
    if [[ ! -e $RESTORING && (-n $version || -d /var/lib/tertulia/node-1) ]]; then
        die "this machine already has a database or a cluster, which --restore never overwrites. Use an empty machine, or --drill." \
            "To DELETE this one's messages, after a drill:" \
            "tertulia-setup --stop && ${version:+pg_dropcluster --stop $version tertulia && }rm -rf /var/lib/tertulia/node-1"
    fi
}

restore_source() { say "$(bucket_settings "$SCRATCH/restore" | grep -E '^repo1-(s3-bucket|path)=') ${OPTIONS[at]:-}"; }

install_replay() {
    local setting data
    for setting in restore_command recovery_target_{time,action,timeline}; do replay_sql postgres "ALTER SYSTEM RESET $setting"; done
    replay_ctl stop --mode fast
    : >"$RESTORING"
    if [[ -n $(instance_version) ]]; then pg_dropcluster --stop "$(instance_version)" tertulia; fi
    create_instance "$VERSION"
    say "archive_mode = on" >"$(instance_settings)/conf.d/tertulia-backups.conf"
    data=$(instance_data)
    rm -r "$data"
    mv "$REPLAY/data" "$data"
    install -m 600 "$SCRATCH/restore" "$SCRATCH/saved/bucket.env"
    if [[ -e $ETC/domain ]] && ! cmp -s {"$ETC","$SCRATCH/saved"}/domain; then
        warn "the restored configuration is not for this machine's domain. To keep that, run tertulia-setup --domain $(<"$ETC/domain")"
    fi
    install_configuration "$SCRATCH/saved" replaced
    rm -rf "$LAST_GOOD" "$STARTED" "$STARTED_WITH" "$KNOWN_STORE" "$KNOWN_CLUSTER"
    restore_source >"$RESTORED"
    sync --file-system "$data" "$ETC"
    rm "$RESTORING"
    say "restored the database and the configuration of $MOMENT"
}

# Whether this same restore has put its data in place already.
is_resumed() {
    [[ -e $RESTORED && ! -e $RESTORING && -n $(instance_version) && $(<"$RESTORED") == "$(restore_source)" ]]
}

restore() {
    trap 'die "the restore is not complete: run the same command again"' INT TERM
    if is_resumed; then
        put_file "$ETC/bucket.env" -m 600 <"$SCRATCH/restore"
    else
        require_empty_machine
        find_backups "$SCRATCH/restore"
        require_quiet_archive
        create_user_and_configuration
        replay
        install_replay
    fi
    apply
}
