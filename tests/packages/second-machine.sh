# shellcheck shell=bash
# The commands of "Adding a second machine" in docs/operate/scaling.md as they stand, and Prometheus for the result.
#
#   tests/packages/sandbox --deb bash "$PWD/tests/packages/second-machine.sh"
# shellcheck source=tests/packages/lib.sh
source "$(dirname "$0")/lib.sh"

PAGE=docs/operate/scaling.md
serves_slots() { curl --silent "http://$1:7201/metrics" | grep '^tertulia_node_slots_serving.* [1-9]'; }

step "one machine, with messages"
dpkg --install tertulia.deb >/dev/null
echo "$SECRET" >jwt.secret
tertulia-setup --secret-file jwt.secret "${CLAIMS[@]}"
equal 2 "$(chat jwt.secret)"

step "the first machine is opened"
ip link add lan type bridge
ip address add 10.0.0.1/24 dev lan
ip link set lan up
{ block "$PAGE" 1 && block "$PAGE" 2; } >first.sh
bash -euo pipefail first.sh
equal 4 "$(chat jwt.secret http://10.0.0.1:8001)"
equal "" "$(tar -tf /root/tertulia.tar | grep -E '(ca|operator|node-1)\.key|jwt\.key' || true)"

# add_machine N: 10.0.0.N has its own network, and none of the first machine's configuration, data or sockets.
add_machine() {
    ip netns add "machine-$1"
    ip link add "to-$1" master lan up type veth peer name lan netns "machine-$1"
    ip -n "machine-$1" -batch - <<<"address add 10.0.0.$1/24 dev lan"$'\nlink set lan up\nlink set lo up'
    cat >"machine-$1.sh" <<END
for folder in /etc/tertulia /var/lib/tertulia /run/postgresql; do mount -t tmpfs none \$folder; done
systemctl() { exec "$HERE/run-unit" "\$3"; }
$(block "$PAGE" 3)
END
    ip netns exec "machine-$1" bash -euo pipefail "machine-$1.sh" >"/var/log/tertulia/machine-$1.log" 2>&1 &
    eventually curl --fail "http://10.0.0.$1:7401/health/ready"
    eventually serves_slots "10.0.0.$1"
}

step "the second and the third join"
add_machine 2
equal 6 "$(chat jwt.secret http://10.0.0.{1,2}:8001)"
add_machine 3
eventually tertuliactl doctor
tertuliactl doctor
tertuliactl verify

step "Prometheus names the processes that have joined"
cp "$CHECKOUT"/deploy/prometheus/{rules,alerts}.yml .
sed -E '/labels: \{process/d; s/127.0.0.1:720(.)/10.0.0.\1:7201/; s/127.0.0.1:750(.)/10.0.0.\1:7401/; s/127.0.0.1:7301/10.0.0.2:7301/' \
    "$CHECKOUT/deploy/prometheus/prometheus.yml" >prometheus.yml
prometheus --config.file=prometheus.yml --storage.tsdb.path=metrics --web.listen-address=127.0.0.1:9090 >/var/log/tertulia/prometheus.log 2>&1 &
all_are_up() {
    equal "$(echo node@10.0.0.{1,2,3}:7201 router@10.0.0.{1,2}:7401 worker@10.0.0.2:7301)" \
        "$(curl --silent 'http://127.0.0.1:9090/api/v1/query?query=up==1' | jq -r '[.data.result[].metric.process] | sort | join(" ")')"
}
eventually all_are_up

step "the others serve without the first machine's server, which comes back after a restart of Redis"
tertulia-setup --stop
equal 8 "$(chat jwt.secret http://10.0.0.{2,3}:8001)"
service redis-server restart >/dev/null 2>&1
tertulia-setup
equal 10 "$(chat jwt.secret http://10.0.0.{1,3}:8001)"
"$HERE/run-unit" tertulia-backup
step "done"
