# shellcheck shell=bash
# The image, running the pods of the chart and then the services of compose.yaml: tests/packages/sandbox bash "$PWD/tests/packages/image.sh"
# shellcheck source=tests/packages/lib.sh
source "$(dirname "$0")/lib.sh"
PATH=$PATH:$CHECKOUT/target/helm/bin

step "packing and loading"
package image
archive=$(echo tertulia-*.oci.tar)
container=$(buildah from --quiet --pull-never "oci-archive:$archive")
has_contents "$(buildah mount "$container")" usr/share/doc/tertulia tokio aws-lc-sys linkify-it
mapfile -t entry_point < <(buildah inspect "$container" | jq -r '.OCIv1.config.Entrypoint[]')
borrowed=()
mkdir pki /var/log/tertulia
chown 10001:10001 pki

# in_image [OPTION…] -- COMMAND…: `buildah run` takes the user and the working folder from the image, but no entry point.
in_image() {
    local options=()
    while [[ $1 != -- ]]; do options+=("$1") && shift; done
    buildah run --isolation chroot "${borrowed[@]}" "${options[@]}" "$container" -- "${entry_point[@]}" "${@:2}"
}

# run KIND NAME IP [COMMAND…]: runs a container of containers.py, or another command in it.
run() {
    local words file=$1-$2-${TERTULIA_LAN:-}.words
    # Rendering the chart takes seconds, so a container is prepared once.
    [[ -e $file ]] || "$CHECKOUT/target/manifest-tools/venv/bin/python3" -B "$HERE/containers.py" "${@:1:3}" >"$file"
    words=$(<"$file")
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
# The nodes' ids, in the order of their pods.
node_ids() { operator nodes --json | jq -r 'sort_by(.address) | map(.node) | join(" ")'; }

step "stopped and started, the nodes continue with their volumes"
ids=$(node_ids)
kill_containers
start_pods
wait_for_pods
equal "$ids" "$(node_ids)"
equal 4 "$(chat pki/jwt.key.pem http://127.0.1.{4,5}:8001)"

step "a removed node's volume cannot come back, and without it the pod joins under a new id"
operator remove "node-${ids##* }" --drain --yes
wait "${started[node-2]}"
prints "was removed from the cluster" run pod node-2 127.0.1.3
equal 6 "$(chat pki/jwt.key.pem http://127.0.1.{4,5}:8001)"
rm -r node-2/data/*
start pod node-2 127.0.1.3
probe 127.0.1.3:7201/health/ready
equal "${ids% *} 4" "$(node_ids)"

step "the saved topology replaces all volumes"
operator backup --topology-only - >operator/config/topology.json
kill_containers
rm -r node-?/data/*
start_pods
run pod operator 127.0.1.7 sh -c 'tertuliactl restore - --keep-data <topology.json'
wait_for_pods
equal 8 "$(chat pki/jwt.key.pem http://127.0.1.{4,5}:8001)"

step "the backup job keeps two backups, and the restore pod loads one into an empty database"
# In place of Postgres's image, which is Debian with the same packages: this machine's programs and libraries.
postgres=$(buildah from --quiet scratch)
buildah config --user 10001:10001 --env "PATH=/usr/local/sbin:$(echo /usr/lib/postgresql/*/bin | tr ' ' :):/usr/bin:/bin" "$postgres"
# with_postgres NAME [COMMAND…]
with_postgres() {
    run pod "$1.init" 127.0.1.8
    local container=$postgres entry_point=(/usr/bin/env) borrowed=() folder
    for folder in {/usr,}/{bin,lib*}; do borrowed+=("--volume=$folder:$folder:ro"); done
    run pod "$1" 127.0.1.8 "${@:2}"
}
for _ in 1 2 3; do with_postgres backup; sleep 1; done
backups=(claims/backups/*)
equal 2 "${#backups[@]}"
equal 10 "$(chat pki/jwt.key.pem http://127.0.1.{4,5}:8001)"
kill_containers
rm -r node-?/data/*
(cd / && runuser -u postgres -- psql -Xq -c "DROP DATABASE app WITH (FORCE)" -c "CREATE DATABASE app OWNER app")
pods=("${pods[@]:0:6}")
start_pods
with_postgres restore tertuliactl restore "/backups/${backups[1]##*/}"
wait_for_pods
equal 10 "$(chat pki/jwt.key.pem http://127.0.1.{4,5}:8001)"
kill_containers

step "compose.yaml"
sed -i '1i host tertulia tertulia 127.0.0.1/32 trust' /etc/postgresql/*/main/pg_hba.conf
(cd / && runuser -u postgres -- psql -Xq -c "CREATE ROLE tertulia LOGIN SUPERUSER" -c "CREATE DATABASE tertulia" -c "SELECT pg_reload_conf()")
ROUTER=http://127.0.2.1:8001
compose_up() {
    start service bucket 127.0.2.1
    start service server 127.0.2.1
    run service ctl 127.0.2.2
    probe 127.0.2.1:7401/health/ready
    probe 127.0.2.1:8333/healthz
}
compose_up
probe 127.0.2.1:7201/
run service ctl 127.0.2.2 tertuliactl status
timeout 60 sh -c 'until grep -q "created bucket files" /var/log/tertulia/bucket.log; do sleep 1; done'

step "a page on localhost sends a file, which the router checks in the bucket"
files() { node "$HERE/files.mjs" "$ROUTER" "$@"; }
equal 1 "$(files http://localhost:8081 http://127.0.0.1:8333)"
refuses "CORS" files http://127.0.3.1:8081 http://127.0.0.1:8333

step "with TERTULIA_LAN, links name that address, and the earlier file is still there"
kill_containers
export TERTULIA_LAN=127.0.3.1
compose_up
equal 2 "$(files http://127.0.3.1:8081 http://127.0.3.1:8333)"
equal 3 "$(files http://localhost:8081 http://127.0.3.1:8333)"
step "done"
