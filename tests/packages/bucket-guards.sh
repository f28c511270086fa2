# shellcheck shell=bash
# The bad days of backups to a bucket: tests/packages/sandbox --deb bash "$PWD/tests/packages/bucket-guards.sh"
# shellcheck source=tests/packages/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=tests/packages/machines.sh
source "$HERE/machines.sh"

# with LINE MACHINE OPTION: runs tertulia-setup with one line of the bucket's file replaced.
with() { { grep -v "${1%%=*}" bucket.env && echo "$1"; } | on "$2" tertulia-setup "$3" -; }
restore() { on "$1" tertulia-setup --restore bucket.env "${@:2}"; }
is_empty() { equal "" "$(on "$1" pg_lsclusters --no-header; on "$1" ls /var/lib/postgresql)"; }
backrest() { on "$1" runuser -u postgres -- pgbackrest --config="/etc/postgresql/$VERSION/tertulia/pgbackrest.conf" --stanza=tertulia "${@:2}"; }
has_failed_to_archive() { equal t "$(query "$1" "SELECT failed_count > 0 FROM pg_stat_archiver")"; }

step "a machine without backups"
start_bucket
dpkg --install tertulia.deb >/dev/null
echo "$SECRET" >jwt.secret
# As an editor on Windows saves it.
printf '%s\r\n' $'\xef\xbb\xbfBUCKET=s3://backups/chat/' 'export AWS_ENDPOINT_URL="https://s3.example.org:8443"' 'AWS_REGION = us-east-1' \
    AWS_ACCESS_KEY_ID=key-id AWS_SECRET_ACCESS_KEY=key-secret "PASSPHRASE='$PASSPHRASE'" >bucket.env
boot first
boot second
on first tertulia-setup --secret-file jwt.secret "${CLAIMS[@]}"
VERSION=$(on first ls /etc/postgresql)
equal 2 "$(chat jwt.secret)"

step "mistakes in the file are refused by cause"
pid=$(server_pid)
refuses "at least 20" with PASSPHRASE=short first --backups
refuses "lacks AWS_REGION" with AWS_REGION= first --backups
refuses "https://HOST" with AWS_ENDPOINT_URL=http://s3.example.org first --backups
refuses "refuses the key" with AWS_SECRET_ACCESS_KEY=wrong first --backups
refuses "cannot reach" with AWS_ENDPOINT_URL=https://s3.example.org:8444 first --backups
refuses "PASSPHRASE twice" with $'PASSPHRASE=a\nPASSPHRASE=b' first --backups
refuses "AWS_REGION has a comment" with "AWS_REGION=us-east-1 # Virginia" first --backups
refuses "no backups" restore second
equal off "$(query first "SHOW archive_mode")"

step "backups are turned on, encrypted, and closed to the server's user"
on first tertulia-setup --backups bucket.env
equal "$pid" "$(server_pid)"
equal Salted__ "$(curl --silent --range 0-7 "$FILER/chat/backup/tertulia/backup.info")"
equal "" "$(on first runuser -u tertulia -- grep -rlsF -e "$PASSPHRASE" -e key-secret /etc /var/log/postgresql || true)"
refuses "permission denied" on first runuser -u tertulia -- psql -X -p 7432 -c "TABLE tertulia_setup" postgres
equal "" "$(job first backup)"

step "while the bucket is away its WAL is bounded, and a backup then closes the gap"
on first sed -i s/8443/8444/ "/etc/postgresql/$VERSION/tertulia/pgbackrest.conf"
on first sed -i '1a io-timeout=1' "/etc/postgresql/$VERSION/tertulia/pgbackrest.conf"
equal 4 "$(chat jwt.secret)"
query first "SELECT pg_switch_wal()"
eventually has_failed_to_archive first
refuses "LACKS THE LAST MESSAGES" on first tertulia-setup --stop
on first sed -i -E 's/(queue-max=)[0-9]+/\132/' "/etc/postgresql/$VERSION/tertulia/conf.d/tertulia-backups.conf"
for _ in 1 2 3; do query first "SELECT pg_reload_conf(), pg_create_restore_point('filler'), pg_switch_wal()"; done
eventually grep "dropped WAL file" "/var/log/postgresql/postgresql-$VERSION-tertulia.log"
on first sed -i 's/8444/8443/; /io-timeout/d' "/etc/postgresql/$VERSION/tertulia/pgbackrest.conf"
on first tertulia-setup
prints "taking a backup (diff)" job first backup

step "a restore is refused before it changes anything"
refuses "never overwrites" restore first
refuses "does not decrypt" with "PASSPHRASE=another $PASSPHRASE" second --restore
refuses "--at must be between" restore second --at 2001-01-01
on second mount -t tmpfs none "/usr/lib/postgresql/$VERSION"
refuses "apt install postgresql-$VERSION" restore second
on second umount "/usr/lib/postgresql/$VERSION"
(until [[ -e refused ]]; do job first configuration && archive_now first && sleep 2; done) &
TERTULIA_SETUP_QUIET_SECONDS='' refuses "still writes" restore second
touch refused && wait $!
is_empty second
with_four=$(date -u '+%F %T UTC')

step "after a stop, a drill on another machine has every message, and writes nothing"
equal 6 "$(chat jwt.secret)"
segment=$(query first "SELECT pg_walfile_name(pg_current_wal_lsn())")
archive_now first
equal 8 "$(chat jwt.secret)"
sleep 1 && with_eight=$(date -u '+%F %T UTC')
prints "has every message" on first tertulia-setup --stop
prints "and 8 events" on second tertulia-setup --drill bucket.env
refuses "ends before that time" on second tertulia-setup --drill bucket.env --at now
is_empty second
archive=$(backrest first repo-ls --recurse archive)
[[ $archive != *.history* ]]
cut_power first

step "a damaged or missing segment is not taken for the archive's end"
url=$FILER/chat/archive/$(grep "/$segment-" <<<"$archive")
curl --fail --silent --output segment "$url"
curl --fail --silent --output /dev/null --upload-file services.pem "$url"
refuses "could not replay" restore second
curl --fail --silent --request DELETE "$url"
refuses "has a gap" restore second
curl --fail --silent --output /dev/null --upload-file segment "$url"
is_empty second

step "a restore is repeated after power cuts in each of its stages"
for stage in postgresql/tertulia-replay/log tertulia-setup/restoring tertulia-setup/restored; do
    restore second &>/var/log/tertulia/restore.log &
    until [[ -e /run/machines/second/lib/$stage ]]; do kill -0 $! && sleep 0.05 || exit; done
    cut_power second
    boot second
    if [[ $stage == */restoring ]]; then refuses "was interrupted" on second tertulia-setup; fi
done
restore second
equal 10 "$(chat jwt.secret)"
archive_now second
cut_power second

step "the first machine comes back, and cannot displace its successor's backups"
boot first
on first tertulia-setup
for count in 10 12; do equal "$count" "$(chat jwt.secret)" && archive_now first; done
refuses "has taken it over" job first backup
prints "and 10 events" on first tertulia-setup --drill bucket.env

step "purging ends the archive, and keeps the passphrase"
prints "bucket.env" on first dpkg --purge tertulia
equal bucket.env "$(on first ls /etc/tertulia)"
equal true "$(query first "SHOW archive_command")"
cut_power first
dpkg --install tertulia.deb >/dev/null

step "another installation cannot use the folder"
boot third
refuses "another database" on third tertulia-setup --backups bucket.env

step "an earlier state is restored, and the later ones stay in the bucket"
on third pg_dropcluster --stop "$VERSION" tertulia
restore third --at "$with_four"
equal 6 "$(chat jwt.secret)"
prints "and 8 events" on third tertulia-setup --drill bucket.env --at "$with_eight"
archive_now third
prints "and 6 events" on third tertulia-setup --drill bucket.env

step "backups are turned off"
on third tertulia-setup --backups none
equal off "$(query third "SHOW archive_mode")"
step "done"
