# shellcheck shell=bash
# Backs up the local Postgres with pgBackRest. Sourced by base.sh; do not run it.
#
# The pgBackRest configuration is stored next to the database. Once it exists, Postgres archives its WAL at least once a minute.

STANZA=tertulia

want_backups() {
    want pgbackrest pgbackrest
    want python3 python3
}

has_backups() { [[ -e $(postgres_dir)/pgbackrest.conf ]]; }

# backrest COMMAND…: runs pgBackRest as the Postgres user, from a folder that this user can enter. Uses the trial configuration of
# try_backups_in if there is one.
backrest() {
    local config
    config=$(postgres_dir)/pgbackrest.conf
    if [[ -e $config.new ]]; then config=$config.new; fi
    (cd / && exec "${PG_RUN[@]}" env PGHOST="$PG_HOST" pgbackrest --config="$config" --stanza="$STANZA" "$@")
}

# backrest_telling COMMAND…: like backrest, with progress: a line every 10 %, or a running percentage on a terminal.
backrest_telling() {
    local line part told=0 step=10 failed=0
    if [[ -t 1 ]]; then step=1; fi
    backrest --log-level-console=detail "$@" | while IFS= read -r line; do
        if [[ $line =~ ,\ ([0-9]+)(\.[0-9]+)?%\) ]]; then
            part=$((BASH_REMATCH[1] / step * step))
            ((part > told)) || continue
            told=$part
            if [[ -t 1 ]]; then printf '\r%3d %%' "$part"; else say "$part %"; fi
        elif [[ $line == *" WARN:"* || $line == *" ERROR:"* ]]; then
            say "$line" >&2
        fi
    done || failed=$?
    if [[ -t 1 ]]; then printf '\r     \r'; fi
    return "$failed"
}

# archive_settings FOLDER: prints the archive settings for the Postgres in the folder. archive_mode is always on, because changing
# it needs a restart.
archive_settings() {
    local config=$1/pgbackrest.conf
    say "archive_mode = on"
    if [[ -e $config ]]; then
        say "archive_command = 'pgbackrest --config=\"${config//%/%%}\" --stanza=$STANZA archive-push \"%p\"'"
        say "archive_timeout = 60"
    else
        say "archive_command = 'true'"
    fi
}

# try_backups_in WHERE: writes a trial configuration for a folder or s3://BUCKET/PREFIX. Postgres does not use it until
# keep_backups_there is called, so it never archives its WAL to a destination that does not exist.
try_backups_in() {
    local dir settings
    dir=$(postgres_dir)
    case $1 in
        s3://?*) settings=$(bucket_settings "${1#s3://}") || exit 1 ;;
        *) settings=$(folder_settings "$1") || exit 1 ;;
    esac
    # Readable only by its owner: the file may hold a bucket's credentials.
    "${PG_RUN[@]}" sh -c "umask 077 && cat >'$dir/pgbackrest.conf.new'" <<END
[global]
$settings
repo1-retention-full=2
compress-type=zst
process-max=2
start-fast=y
log-level-console=error
log-level-file=off
lock-path=$dir/backup-lock
# If the destination is unreachable, drop WAL rather than fill the disk. The archive then has a gap until the next backup.
archive-push-queue-max=8GiB

[$STANZA]
pg1-path=$dir/data
pg1-port=$PG_PORT
pg1-user=$PG_USER
END
}

keep_backups_there() {
    local config
    config=$(postgres_dir)/pgbackrest.conf
    if [[ -e $config.new ]]; then mv "$config.new" "$config"; fi
}

folder_settings() {
    local folder
    [[ -d $1 ]] || die "there is no folder $1"
    folder=$(cd "$1" && pwd)
    if [[ $EUID == 0 && -z $(ls -A "$folder") ]]; then chown postgres: "$folder"; fi
    "${PG_RUN[@]}" test -w "$folder" || die "the user that runs Postgres cannot write to $folder"
    say "repo1-path=$folder"
}

# Prints the settings for a bucket, from the standard AWS environment variables.
bucket_settings() {
    local bucket=${1%%/*} prefix=/ endpoint=${AWS_ENDPOINT_URL:-}
    if [[ $1 == */?* ]]; then prefix=/${1#*/}; fi
    : "${AWS_ACCESS_KEY_ID:?"a bucket requires AWS_ACCESS_KEY_ID"}" "${AWS_SECRET_ACCESS_KEY:?"a bucket requires AWS_SECRET_ACCESS_KEY"}"
    : "${AWS_REGION:?"a bucket requires AWS_REGION"}"
    say "repo1-type=s3"
    say "repo1-path=${prefix%/}"
    say "repo1-s3-bucket=$bucket"
    say "repo1-s3-region=$AWS_REGION"
    say "repo1-s3-key=$AWS_ACCESS_KEY_ID"
    say "repo1-s3-key-secret=$AWS_SECRET_ACCESS_KEY"
    if [[ -z $endpoint ]]; then
        say "repo1-s3-endpoint=s3.$AWS_REGION.amazonaws.com"
        return
    fi
    [[ $endpoint == https://* ]] || die "pgBackRest requires https in AWS_ENDPOINT_URL"
    endpoint=${endpoint#https://}
    say "repo1-s3-endpoint=${endpoint%%[:/]*}"
    if [[ $endpoint =~ :([0-9]+) ]]; then say "repo1-storage-port=${BASH_REMATCH[1]}"; fi
    # Self-hosted services usually have no host name per bucket.
    say "repo1-s3-uri-style=path"
    if [[ -n ${AWS_CA_BUNDLE:-} ]]; then say "repo1-storage-ca-file=$AWS_CA_BUNDLE"; fi
}

# first_backup: prints the earliest time that the stores can be restored to, in Unix seconds. Fails if there is no backup.
first_backup() {
    backrest info --output=json | python3 -c '
import json, sys
backups = [backup for stanza in json.load(sys.stdin) for backup in stanza["backup"]]
print(backups[0]["timestamp"]["stop"]) if backups else sys.exit(1)'
}

show_backups() {
    backrest info --output=json | python3 -c '
import json, sys
from datetime import datetime

backups = [backup for stanza in json.load(sys.stdin) for backup in stanza["backup"]]
if not backups:
    sys.exit("no backup yet")
mib = lambda size: f"{size / 2**20:,.1f} MiB"
line = "{:27}{:8}{:>14}{:>14}".format
print(line("ended", "kind", "stores", "kept"))
for backup in backups:
    info, ended = backup["info"], datetime.fromtimestamp(backup["timestamp"]["stop"]).astimezone()
    print(line(ended.isoformat(" ", "seconds"), backup["type"], mib(info["size"]), mib(info["repository"]["delta"])))
'
}
