# shellcheck shell=bash
# The image, running the pods of the chart and then the services of compose.yaml: tests/packages/sandbox bash "$PWD/tests/packages/image.sh"
# shellcheck source=tests/packages/lib.sh
source "$(dirname "$0")/lib.sh"
buildah() { command buildah --root /run/containers-root --runroot /run/containers-run --storage-driver vfs "$@"; }
PATH=$PATH:$CHECKOUT/target/helm/bin

step "packing and loading"
package image
archive=$(echo tertulia-*.oci.tar)
container=$(buildah from --quiet --pull-never "oci-archive:$archive")
has_contents "$(buildah mount "$container")" usr/share/doc/tertulia tokio aws-lc-sys marked
mapfile -t entry_point < <(buildah inspect "$container" | jq -r '.OCIv1.config.Entrypoint[]')
mkdir pki /var/log/tertulia
chown 10001:10001 pki

# in_image [OPTION…] -- COMMAND…: `buildah run` takes the user and the working folder from the image, but no entry point.
in_image() {
    local options=()
    while [[ $1 != -- ]]; do options+=("$1") && shift; done
    buildah run --isolation chroot "${options[@]}" "$container" -- "${entry_point[@]}" "${@:2}"
}

# run KIND NAME IP [COMMAND…]: runs a container of containers.py, or another command in it.
run() {
    local words
    words=$("$CHECKOUT/target/manifest-tools/venv/bin/python3" -B "$HERE/containers.py" "${@:1:3}")
    if (($# > 3)); then words=$(sed '/^--$/q' <<<"$words"); fi
    mapfile -t words <<<"$words"
    in_image "${words[@]}" "${@:4}"
}

declare -A started=()
start() {
    run "$@" >"/var/log/tertulia/$2.log" 2>&1 </dev/null &
    started[$2]=$!
}
kill_containers() {
    pkill --uid 10001 --signal KILL
    wait "${started[@]}" 2>/dev/null || true
    started=()
}
probe() { curl --fail --silent --show-error --retry 90 --retry-delay 1 --retry-connrefused -o /dev/null "http://$1"; }

step "it is not root, may open many files, and trusts the public authorities"
# shellcheck disable=SC2016
prints "Uid:	10001" in_image -- sh -c 'while read -r line; do echo "$line"; done </proc/self/status'
# shellcheck disable=SC2016
(ulimit -Sn 256 && in_image -- sh -c '[ "$(ulimit -Sn)" = "$(ulimit -Hn)" ] && sleep 0')
(($(grep -c 'BEGIN CERTIFICATE' "$(buildah mount "$container")/etc/ssl/certs/ca-certificates.crt") > 100))

step "the Secrets of the chart's README"
in_image "--volume=$PWD/pki:/pki" -- tertuliactl pki --issuer --dir /pki
for holder in issuer router worker operator; do
    install -D pki/ca.pem "secrets/tertulia-$holder-tls/ca.crt"
    install "pki/$holder.pem" "secrets/tertulia-$holder-tls/tls.crt"
    install "pki/$holder.key" "secrets/tertulia-$holder-tls/tls.key"
done
install -D -t secrets/tertulia-router pki/jwt.pub.pem
install -D <(echo right) secrets/tertulia-node/store-1

step "the pods become ready, and people chat across routers"
nodes=tertulia-node.tertulia.svc.cluster.local
for index in 0 1 2; do echo "127.0.1.$((index + 1)) tertulia-node-$index.$nodes $nodes"; done >>/etc/hosts
printf '127.0.2.1 server\n127.0.0.1 postgres redis\n' >>/etc/hosts
start_postgres
service redis-server start >/dev/null 2>&1
pods=(node-0 node-1 node-2 router-0 router-1 worker-0 operator) ports=(7201 7201 7201 7401 7401 7301)
start_pods() { for index in "${!pods[@]}"; do start pod "${pods[index]}" "127.0.1.$((index + 1))"; done; }
wait_for_pods() {
    for index in "${!ports[@]}"; do
        for path in startup ready live; do probe "127.0.1.$((index + 1)):${ports[index]}/health/$path"; done
    done
}
start_pods
wait_for_pods
equal 2 "$(chat pki/jwt.key.pem http://127.0.1.{4,5}:8001)"
prints "3, of which" run pod operator 127.0.1.7 tertuliactl doctor
run pod verify 127.0.1.8

operator() { run pod operator 127.0.1.7 tertuliactl "$@"; }
# A node's id, as in node-2, by the number of its pod.
node_id() { operator nodes --json | jq -r --arg pod "tertulia-node-$1." '.[] | select(.address | startswith($pod)) | "node-\(.node)"'; }

step "stopped and started, the nodes continue with their volumes"
ids=$(node_id 0 && node_id 1 && node_id 2)
kill_containers
start_pods
wait_for_pods
equal "$ids" "$(node_id 0 && node_id 1 && node_id 2)"
equal 4 "$(chat pki/jwt.key.pem http://127.0.1.{4,5}:8001)"

step "a removed node's volume cannot come back, and without it the pod joins under a new id"
operator remove "$(node_id 2)" --drain --yes
wait "${started[node-2]}"
prints "was removed from the cluster" run pod node-2 127.0.1.3
equal 6 "$(chat pki/jwt.key.pem http://127.0.1.{4,5}:8001)"
rm -r node-2/data
start pod node-2 127.0.1.3
probe 127.0.1.3:7201/health/ready
equal node-4 "$(node_id 2)"

step "the saved topology replaces all volumes"
operator backup --topology-only - >topology.json
kill_containers
rm -r node-?/data
start_pods
operator restore - --keep-data <topology.json
wait_for_pods
equal 8 "$(chat pki/jwt.key.pem http://127.0.1.{4,5}:8001)"
kill_containers

step "compose.yaml"
sed -i '1i host tertulia tertulia 127.0.0.1/32 trust' /etc/postgresql/*/main/pg_hba.conf
(cd / && runuser -u postgres -- psql -Xq -c "CREATE ROLE tertulia LOGIN SUPERUSER" -c "CREATE DATABASE tertulia" -c "SELECT pg_reload_conf()")
start service server 127.0.2.1
run service ctl 127.0.2.2
probe 127.0.2.1:7401/health/ready
probe 127.0.2.1:7201/
prints '"token"' curl --fail --silent --json '{"name": "ana"}' http://127.0.2.1:8001/v1/dev/login
run service ctl 127.0.2.2 tertuliactl status
step "done"
