# shellcheck shell=bash
# What `tertulia-server dev` refuses, and its options: tests/packages/sandbox bash "$PWD/tests/packages/dev-guards.sh"
# shellcheck source=tests/packages/dev-lib.sh
source "$(dirname "$0")/dev-lib.sh"
install_programs

step "no key or variable opens it, or points it at other data"
refuses "chooses this itself" as_dana tertulia-server dev --set routers.1.client_address=0.0.0.0:8001
refuses "chooses this itself" as_dana TERTULIA__STORES__1__DSN=host=db tertulia-server dev
refuses "private network" as_dana tertulia-server dev --lan 0.0.0.0
as_dana mkdir app && as_dana touch app/notes.txt
refuses "did not create" as_dana tertulia-server dev --data app
equal notes.txt "$(ls -A /home/dana/app)"

step "--lan opens one more address, and warns"
start_dev "${AS_DANA[@]}" tertulia-server dev --lan 127.0.0.7
equal "127.0.0.1 127.0.0.7" "$(listening)"
prints "everybody in this network" cat dev.log
photo=$(ROUTER=http://127.0.0.7:8001 send_photo)
prints http://127.0.0.7: api bruno "$photo"
has_photo "$photo"

step "it ends with the reason when its Postgres dies, and starts again"
pkill -KILL -u dana -x postgres
if wait "$DEV"; then fail "it reported success"; fi
prints "postgres has ended" cat dev.log
start_dev "${AS_DANA[@]}" tertulia-server dev
has_photo "$photo"
stop_dev

step "two start at once on neighbouring ports, and one ends when its folder is deleted"
"${AS_DANA[@]}" tertulia-server dev --data second --port 8002 >second.log 2>&1 &
second=$!
start_dev "${AS_DANA[@]}" tertulia-server dev --data first
until grep -qx ready second.log; do kill -0 $second; sleep 0.1; done
refuses "several development clusters run" as_dana tertuliactl status
prints node-1 as_dana TERTULIA_DATA=second tertuliactl status
mv /home/dana/second /home/dana/moved
if wait $second; then fail "it reported success"; fi
prints "was deleted or moved" cat second.log
prints node-1 as_dana tertuliactl status
stop_dev

step "a full disk is named"
mkdir /home/dana/small && mount -t tmpfs -o size=20m,uid=dana small /home/dana/small
refuses "the disk is full" as_dana tertulia-server dev --data small

step "servers that it is given keep their own data"
start_postgres
sql() { (cd / && runuser -u postgres -- psql -XAtq "$@"); }
sql -c "ALTER ROLE app CREATEDB"
redis-server --port 6379 --bind 127.0.0.1 --save '' --daemonize yes >/dev/null
until redis-cli set theirs 1 >/dev/null 2>&1; do sleep 0.1; done
given=(tertulia-server dev --data given --postgres postgresql://app:right@127.0.0.1)
refuses "was not created by" as_dana tertulia-server dev --data given --postgres "$DSN"
refuses "did not create" as_dana "${given[@]}" --redis redis://127.0.0.1/0
start_dev "${AS_DANA[@]}" "${given[@]}" --redis redis://127.0.0.1/3
has_photo "$(send_photo)"
prints node-1 as_dana tertuliactl status
stop_dev
# As after a Redis that restarted without its data, while the cluster ran.
redis-cli -n 3 flushdb >/dev/null && redis-cli -n 3 set tertulia:written-later 1 >/dev/null
start_dev "${AS_DANA[@]}" "${given[@]}" --redis redis://127.0.0.1/3
stop_dev
start_dev "${AS_DANA[@]}" tertulia-server dev --data given
prints "the last run used another database" cat dev.log
stop_dev
equal 0 "$(sql app -c "SELECT count(*) FROM pg_stat_user_tables")"
equal 1 "$(redis-cli dbsize)"

step "root can run it too"
start_dev env -u XDG_DATA_HOME tertulia-server dev
has_photo "$(send_photo)"
stop_dev
step "done"
