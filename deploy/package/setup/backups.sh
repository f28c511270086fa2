# shellcheck shell=bash
# Sends the own Postgres to the bucket of $ETC/bucket.env.
#
# The configuration is kept in a table that only Postgres's superuser can read. So it is encrypted, archived and expired with
# the messages, and a restore has both from the same moment.

DAY_SECONDS=86400
WAL_KEPT_MIB_MAX=8192
IS_BUCKET_NEW=no
# Exists while a backup is due, whatever the age of the last one.
BACKUP_OWED=$STATE/backup-owed

has_backups() { [[ -e $FOLDER/bucket.env ]]; }
use_own_bucket() { BACKREST_CONFIG=$(instance_settings)/pgbackrest.conf; }

# Contacts the bucket only if its settings have changed, so that its outage holds up no other change.
check_bucket() {
    has_backups || return 0
    [[ $STORE == "$OWN_STORE" ]] ||
        die "--backups covers only the Postgres that tertulia-setup creates: use your provider's backups, and pass --backups none"
    local settings
    settings=$(backrest_settings "$FOLDER/bucket.env")
    if [[ $settings == "$(cat "$(instance_settings)/pgbackrest.conf" 2>/dev/null)" ]]; then return; fi
    [[ -z $(sql postgres "SELECT 1 FROM pg_file_settings WHERE name IN ('archive_command', 'archive_library') AND setting <> ''
        AND sourcefile NOT LIKE '%/tertulia-backups.conf'") ]] || die "Postgres already has an archive_command: remove it before you use --backups"
    try_bucket "$FOLDER/bucket.env"
    require_own_bucket
    backrest stanza-create || die "cannot write to the bucket: its key must be allowed to list, read, write and delete"
    IS_BUCKET_NEW=yes
    # An archive that was turned off for a while has a gap.
    : >"$BACKUP_OWED"
}

# Makes Postgres archive its WAL, or stop that, as the configuration says.
configure_archive() {
    local file settings mode=off mib
    file=$(instance_settings)/conf.d/tertulia-backups.conf
    use_own_bucket
    if has_backups; then
        mode=on
        settings=$(backrest_settings "$ETC/bucket.env")
        put_file "$BACKREST_CONFIG" -m 640 -g postgres <<<"$settings"
        mib=$(($(df --output=avail -m "$(instance_data)" | tail -n 1) / 2))
        put_file "$file" -m 644 <<END
# Written by tertulia-setup. While the bucket is unreachable, WAL beyond the queue's limit is dropped, so that the disk does not fill.
archive_mode = on
archive_timeout = 60
archive_command = 'pgbackrest --config=$BACKREST_CONFIG --stanza=tertulia --archive-push-queue-max=$((mib < WAL_KEPT_MIB_MAX ? mib : WAL_KEPT_MIB_MAX))MiB archive-push %p'
END
    else
        [[ -e $file ]] || return 0
        rm -f "$file" "$BACKREST_CONFIG"
        instance status >/dev/null || return 0
    fi
    if [[ $(sql postgres "SHOW archive_mode") == "$mode" ]]; then
        instance reload
    else
        say "restarting Postgres, to turn its WAL archive $mode"
        instance restart
    fi
}

check_new_archive() {
    [[ $IS_BUCKET_NEW == yes ]] || return 0
    use_own_bucket
    backrest check || die "Postgres cannot archive to the bucket: see its log in /var/log/postgresql"
}

# This write makes even an idle machine archive, which tells --restore that it still runs, and which moment it has restored.
note_alive() { sql postgres "UPDATE tertulia_setup SET alive_at = now()"; }

save_configuration() {
    has_backups || return 0
    local checksum
    sql postgres "SET client_min_messages = warning; CREATE TABLE IF NOT EXISTS tertulia_setup
        (checksum text NOT NULL, tar_base64 text NOT NULL, alive_at timestamptz NOT NULL DEFAULT now())"
    note_alive
    checksum=$(checksum_of "$ETC")
    if [[ $checksum == "$(sql postgres "SELECT checksum FROM tertulia_setup")" ]]; then return; fi
    endpoints >/dev/null || die "the backups keep the previous configuration until this one is corrected"
    tar -C "$ETC" --dereference --ignore-failed-read --exclude={./bucket.env,'*.rejected-*','*.replaced-*'} -czf "$SCRATCH/configuration.tar" .
    # COPY keeps the keys out of the process list and of Postgres's statement log.
    printf '%s\t%s\n' "$checksum" "$(base64 -w0 "$SCRATCH/configuration.tar")" |
        sql postgres "DELETE FROM tertulia_setup; COPY tertulia_setup (checksum, tar_base64) FROM STDIN"
}

# A stop often precedes a move or a restore, which get only what the bucket has.
stop_and_archive() {
    stop_server
    has_backups || return 0
    attempt save_configuration
    use_own_bucket
    backrest --archive-timeout=20 check ||
        die "the server has stopped, but THE BUCKET LACKS THE LAST MESSAGES. Keep this machine's database until tertulia-setup --stop succeeds"
    say "The server has stopped, and the bucket has every message."
}

warn_of_files_elsewhere() {
    local path
    awk -F "[\"']" "$TOML"' key ~ /_file$|^(secrets_)?dir$/ && $2 ~ /^(\/|\.\.)/ { print $2 }' "$CONFIG" | while read -r path; do
        [[ $path == "$ETC"/* ]] || warn "the backups lack $path: move it into $ETC, or link to it from there"
    done
}

# A full backup every week, and a differential one every day. One is also due after a restore, and after the archive has failed,
# because it may have a gap.
back_up_if_due() {
    has_backups || return 0
    local last full failed timeline kind=diff
    exec 8>>"$STATE/backup-lock"
    flock 8
    use_own_bucket
    read_catalogue
    require_own_bucket
    last=$(backup_times | tail -n 1)
    full=$(backup_times full | tail -n 1)
    failed=$(sql postgres "SELECT extract(epoch FROM last_failed_time)::int8 FROM pg_stat_archiver")
    timeline=$(sql postgres "SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)")
    if ((EPOCHSECONDS - full >= 7 * DAY_SECONDS)) || [[ $CATALOGUE != *"\"backup-archive-start\":\"$timeline"* ]]; then kind=full; fi
    if [[ $kind == diff && ! -e $BACKUP_OWED ]] && ((EPOCHSECONDS - last < DAY_SECONDS && failed < last)); then return; fi
    say "taking a backup ($kind)"
    : >"$BACKUP_OWED"
    [[ -n $CATALOGUE ]] || backrest stanza-create
    backrest --type="$kind" backup || die "the backup has failed: tertulia-setup --job backup tries again"
    rm "$BACKUP_OWED"
    [[ -z $(sql tertulia "SELECT 1 FROM store_identity WHERE json_array_length(topology::json -> 'stores') > 1") ]] ||
        die "the cluster has further stores, which this backup lacks: see docs/operate/backups.md"
    ctl record-backup >/dev/null
}
