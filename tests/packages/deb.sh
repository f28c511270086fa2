# shellcheck shell=bash
# The Debian package, from installation to purge: tests/packages/sandbox --deb bash "$PWD/tests/packages/deb.sh"
# shellcheck source=tests/packages/lib.sh
source "$(dirname "$0")/lib.sh"
CONFIG=/etc/tertulia/cluster.toml
KEY=jwt.secret
listeners() { ss --no-header --listening --numeric --tcp --udp | awk '{ print $5 }'; }

step "installing starts nothing"
prints "run tertulia-setup" apt install ./tertulia.deb
equal "" "$(listeners)"
has_contents / usr/share/doc/tertulia tokio aws-lc-sys linkify-it
prints "usage: tertulia-from-slack" tertulia-from-slack --help
prints "no symbols" nm /usr/bin/tertulia-server
units_are_valid tertulia-{node,router,worker,server}{@1,}.service tertulia-backup.{service,timer} \
    tertulia-job@backup.service tertulia-job-{backup,certificate,configuration}.timer

step "one command makes a cluster"
echo "$SECRET" >"$KEY"
refuses "as root" runuser -u tertulia -- tertulia-setup
refuses "need a key" tertulia-setup --issuer app.example
prints "ready at $ROUTER" tertulia-setup --secret-file "$KEY" "${CLAIMS[@]}"
tertuliactl status
# It adds only the issuer, so that the built-in defaults apply.
equal "[auth.issuers.app]" "$(grep -vxFf "$CHECKOUT/deploy/package/cluster.toml" "$CONFIG" | grep '^\[')"
equal 2 "$(chat "$KEY")"
tertuliactl verify
grep -qx 'appendonly yes' /etc/redis/redis.conf
tertuliactl restore-point
prints bruno@example.org curl --fail --silent -H "Authorization: Bearer $(tertuliactl token --user 42)" "$ROUTER/v1/conversations"

step "it is closed to others"
# Outgoing QUIC uses unconnected UDP sockets, whose ports the kernel chooses. They accept no connections.
equal "" "$(listeners | grep -Ev '^0\.0\.0\.0:[3-6][0-9]{4}$' | grep -Ev '^(127\.0\.0\.1|\[::1\]):')"
refuses 404 curl --fail --silent --show-error --json '{"name": "ana"}' "$ROUTER/v1/dev/login"
refuses 404 curl --fail --silent --show-error "$ROUTER/metrics"
equal tertulia "$(stat -c %U "/proc/$(server_pid)")"
for file in ca.key operator.key jwt.key.pem; do refuses denied runuser -u tertulia -- cat "/etc/tertulia/pki/$file"; done
refuses denied runuser -u nobody -- tertuliactl status
refuses "authentication failed" runuser -u nobody -- psql -X -h /run/postgresql -p 7432 -U tertulia -c '' tertulia

step "running it again changes nothing, and a mistake in the configuration stops nothing"
pid=$(server_pid)
cp "$CONFIG" good.toml
tertulia-setup --secret-file - "${CLAIMS[@]}" <"$KEY"
cmp good.toml "$CONFIG"
printf '[node]\npool_sise = 2\n' >>"$CONFIG"
refuses pool_sise tertulia-setup
cp good.toml "$CONFIG"
equal "$pid" "$(server_pid)"

step "a key that the router refuses is not applied"
refuses "not applied" tertulia-setup --secret-file <(echo short) --issuer 'a "b" \c'
cmp good.toml "$CONFIG"
cmp "$KEY" /etc/tertulia/app.secret
tertuliactl status

step "an upgrade keeps the configuration, and the server runs until it is restarted"
prints "run tertulia-setup to restart" dpkg --install tertulia.deb
cmp good.toml "$CONFIG"
prints "has changed" tertulia-setup
equal 4 "$(chat "$KEY")"

step "the backup service keeps the newest backups, and deletes nothing after a failure"
backups=/var/backups/tertulia
echo BACKUP_KEEP=2 >/etc/tertulia/backup.env
mkdir -p "$backups"/{mine,2001-01-01T000000Z,2002-01-01T000000Z,2003-01-01T000000Z.partial}
touch "$backups"/{mine,2001-01-01T000000Z,2002-01-01T000000Z}/cluster.json
PGSERVICE=missing refuses "pg_dump failed" "$HERE/run-unit" tertulia-backup
prints "journalctl -u tertulia-backup" tertuliactl doctor
equal "2001-01-01T000000Z 2002-01-01T000000Z mine" "$(cd "$backups" && echo *)"
refuses "another backup" flock "$backups/.lock" "$HERE/run-unit" tertulia-backup
refuses "1 or more" tertulia-backup "$backups" 0
backup=$("$HERE/run-unit" tertulia-backup | sed -n 's/^saved //p')
equal "2002-01-01T000000Z ${backup##*/} mine" "$(cd "$backups" && echo *)"
refuses denied runuser -u tertulia -- ls "$backup"
rm /etc/tertulia/backup.env
has_no_warning tertuliactl doctor

step "the backup is restored into an empty database"
equal 6 "$(chat "$KEY")"
# shellcheck disable=SC2317 # the manual's commands call it
systemctl() { "$HERE/run-unit" "$2" >/var/log/tertulia/restored.log 2>&1 & }
BACKUP=$backup eval "$(block docs/operate/backups.md 1)"
unset -f systemctl
eventually curl --fail "$ROUTER/health/ready"
kill $! && wait $!
tertulia-setup
equal 6 "$(chat "$KEY")"

step "the CA is replaced"
cp -a /etc/tertulia/pki leaked
tertuliactl --set "tls.dir=$PWD/leaked" status
rm -r /etc/tertulia/pki
tertulia-setup
if tertuliactl --set "tls.dir=$PWD/leaked" status; then fail "the old operator's certificate is accepted"; fi
equal 8 "$(chat "$KEY")"

step "removing stops the server, and purging deletes the keys but no data"
pid=$(server_pid)
dpkg --remove tertulia
[[ ! -e /proc/$pid/exe && -e $CONFIG && -e /etc/tertulia/pki/ca.key ]]
dpkg --purge tertulia
[[ ! -e /etc/tertulia && -e /var/lib/tertulia/node-1 && -e $backup ]]

step "a new installation continues with the database, even without the node's folder"
rm -r /var/lib/tertulia
dpkg --install tertulia.deb
tertulia-setup --secret-file "$KEY" "${CLAIMS[@]}"
equal 10 "$(chat "$KEY")"
step "done"
