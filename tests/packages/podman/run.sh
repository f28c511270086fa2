# shellcheck shell=bash
# The part of tests/packages/compose-on-podman that runs in its root.
# shellcheck source=tests/packages/lib.sh
source "$(dirname "$0")/../lib.sh"
trap '(($? == 0)) || docker compose logs --tail 20 >&2' EXIT
export DOCKER_HOST=unix:///run/podman.sock BUILDAH_ISOLATION=chroot PODMAN_IGNORE_CGROUPSV1_WARNING=1
build() { podman build --quiet --pull=never --ulimit "nofile=$(ulimit -Hn):$(ulimit -Hn)" --ulimit nproc=4096:4096 "$@" >/dev/null; }
files() { node "$HERE/files.mjs" "$ROUTER" http://localhost:8081 http://127.0.0.1:8333; }
compose_up() {
    docker compose --progress quiet up --detach --no-build --pull never
    eventually curl --fail http://127.0.0.1:8001/
    eventually docker compose exec server tertuliactl verify
    eventually curl --fail http://127.0.0.1:8333/healthz
}
cd "$CHECKOUT"

step "podman, without systemd and without this machine's cgroups"
ip link set lo up
cat >/etc/containers/containers.conf <<END
containers = { cgroups = "disabled", default_ulimits = [] }
engine = { cgroup_manager = "cgroupfs", events_logger = "file" }
network = { firewall_driver = "nftables" }
END
podman system service --time 0 "$DOCKER_HOST" &>/var/log/podman.log &
eventually docker version
# systemd's timers would run the health checks.
while sleep 1; do podman healthcheck run tertulia-postgres-1 &>/dev/null || true; done &

step "the images"
tar -C /services -c . | podman import --quiet --change "ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin" - localhost/services >/dev/null
sed -nE 's/^ *(image:|FROM) ([^ ]+).*/\2/p' compose.yaml Containerfile | while read -r image; do
    name=${image%:*}
    build --file "$HERE/podman/images.Containerfile" --target "${name#*/}" --tag "docker.io/$image" /programs
done
build --build-arg PROFILE=quick --tag docker.io/tertulia-server --tag docker.io/tertulia-ctl .

step "a page on localhost sends a file through the published ports"
compose_up
curl --fail --silent -o /dev/null http://127.0.0.1:7201/
prints active docker compose run --rm --no-TTY ctl tertuliactl nodes
equal 1 "$(files)"

step "the volumes outlive the containers"
docker compose --progress quiet down
compose_up
equal 2 "$(files)"
step "done"
