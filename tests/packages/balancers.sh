# shellcheck shell=bash
# The files of deploy/nginx and deploy/haproxy, before two routers that run as services and join with a token.
#
#   tests/packages/sandbox --deb bash "$PWD/tests/packages/balancers.sh"
# shellcheck source=tests/packages/lib.sh
source "$(dirname "$0")/lib.sh"
URL=http://127.0.0.1:8000

status_of() { curl --silent --output /dev/null --write-out '%{http_code}' "$@"; }
answers() { equal "$1" "$(status_of "${@:2}")"; }
transports() { node "$HERE/transports.mjs" "${1:-$URL}" "$ana" "$bruno"; }
# total METRIC: its sum over both routers.
total() { curl --silent http://127.0.0.1:741{1,2}/metrics | awk -v name="$1" 'index($1, name) == 1 { sum += $2 } END { print sum + 0 }'; }
declare -A routers=()
start_router() {
    TERTULIA__JOIN__CLIENT_ADDRESS=127.0.0.1:800$1 TERTULIA__JOIN__ROUTER_ADMIN_PORT=741$1 TERTULIA__ROUTER__DRAIN_MS=40000 \
        "$HERE/run-unit" tertulia-router >>"/var/log/tertulia/router-$1.log" 2>&1 &
    routers[$1]=$!
    eventually answers 200 "http://127.0.0.1:800$1/health/ready"
}
# stop_router N: it then refuses handshakes, and keeps its port open for ten seconds.
stop_router() { kill "${routers[$1]}" && eventually answers 503 "http://127.0.0.1:800$1/health/ready"; }
kill_router() {
    kill -KILL "${routers[$1]}" 2>/dev/null || true
    wait "${routers[$1]}" 2>/dev/null || true
}

step "a cluster, and two more routers"
dpkg --install tertulia.deb >/dev/null
sed -i 's/127.0.0.1:8001/127.0.0.1:8009/' /etc/tertulia/cluster.toml
printf '[join]\nseeds = ["127.0.0.1:7101"]\n[limits]\nsends = 0\nnew_user_sends = 0\nrequests_per_address = 1\n' >>/etc/tertulia/cluster.toml
tertuliactl pki --issuer
tertulia-setup
# These routers have no credential but the token.
printf 'TERTULIA__JOIN__TOKEN=%s\nTERTULIA__TLS__DIR=/nonexistent\n' "$(tertuliactl join-token create router)" >/etc/tertulia/router.env
start_router 1
start_router 2
ana=$(tertuliactl token --user 42) bruno=$(tertuliactl token --user bruno@example.org)

step "HAProxy sends polls to their session's router, also after that has a new id"
haproxy -db -f /usr/share/doc/tertulia/deploy/haproxy/haproxy.cfg >/var/log/tertulia/haproxy.log 2>&1 &
haproxy=$!
both_are_up() { equal 2 "$(curl --silent 'http://127.0.0.1:8404/;csv' | grep -c '^routers,router-.*,UP,.*,L7OK,')"; }
eventually both_are_up
transports
kill_router 2
start_router 2
eventually both_are_up
transports
equal 0 "$(total tertulia_router_passed_on_total)"
kill "$haproxy"
wait "$haproxy" || true

step "nginx carries every transport, also with TLS"
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1 \
    -keyout /etc/nginx/tertulia.key -out /etc/nginx/tertulia.pem 2>/dev/null
sed 's/#! //' /usr/share/doc/tertulia/deploy/nginx/tertulia.conf >/etc/nginx/conf.d/tertulia.conf
nginx
transports
NODE_EXTRA_CA_CERTS=/etc/nginx/tertulia.pem transports https://127.0.0.1
(($(total tertulia_router_passed_on_total) > 0))
answers 200 --header "X-Long: $(printf '%030000d' 0)" "$URL/v1/openapi.json"

step "it hides the operators' paths, and passes on the client's real address"
for path in health/{ready,live,startup} metrics; do prints '<h1>404 Not Found' curl --silent "$URL/$path"; done
# Loopback has no rate limit, and any other address gets one request.
for _ in 1 2 3; do answers 200 --header 'X-Forwarded-For: 192.0.2.7' "$URL/v1/openapi.json"; done
ip address add 10.0.0.5/32 dev lo
answers 200 --interface 10.0.0.5 "$URL/v1/openapi.json"
answers 429 --interface 10.0.0.5 "$URL/v1/openapi.json"

step "no request fails after a router's death, and no handshake while one stops"
kill_router 1
transports
start_router 1
stop_router 2
for path in "v1/poll --request POST" "socket.io/?EIO=4&transport=polling"; do
    # shellcheck disable=SC2086
    for _ in 1 2 3 4; do answers 200 "$URL"/$path; done
done
answers 503 http://127.0.0.1:8002/health/ready
transports
kill_router 2

step "refused handshakes do not take the routers out of nginx"
start_router 2
stop_router 1
stop_router 2
for _ in 1 2 3; do
    answers 503 --request POST "$URL/v1/poll"
    answers 200 "$URL/v1/openapi.json"
done
step "done"
