# shellcheck shell=bash
# Several machines and an S3 server in one sandbox. Source this file after lib.sh.
#
# A machine has its own processes, /etc, /var/lib and sockets. All share the network, so only one can serve at a time.
declare -A MACHINES=()
# shellcheck disable=SC2016
PASSPHRASE='a passphrase with "$pecial" #signs'
# The default would add minutes to each restore.
export TERTULIA_SETUP_QUIET_SECONDS=0

# boot NAME: starts the machine with the disk that it had, or else with an empty one.
boot() {
    local disk=/run/machines/$1
    if [[ ! -d $disk ]]; then
        mkdir -p "$disk/lib" /run/{postgresql,redis}
        cp -a /etc "$disk"
        cp -a /var/lib/{dpkg,postgresql,redis} "$disk/lib"
        mkdir -p "$disk/lib/apt/lists/partial"
    fi
    rm -f "$disk"/{up,lib/postgresql/*/tertulia/postmaster.pid}
    unshare --mount --ipc --pid --fork --mount-proc bash -ec "
        mount --bind $disk/etc /etc && mount --bind $disk/lib /var/lib
        for folder in /run/postgresql /run/redis /dev/shm; do mount -t tmpfs none \$folder; done
        touch $disk/up; sleep infinity; exit" 2>/dev/null &
    eventually test -e "$disk/up"
    MACHINES[$1]=$(pgrep --parent $!)
}

# on NAME COMMAND…
on() { nsenter --target "${MACHINES[$1]}" --mount --ipc --pid env --chdir="$PWD" "${@:2}"; }

cut_power() { kill -KILL "${MACHINES[$1]}" && eventually test ! -e "/proc/${MACHINES[$1]}"; }

# job MACHINE NAME: runs the service that the job's timer names.
job() { on "$1" "$HERE/run-unit" "$(sed -n 's/^Unit=\(.*\)\.service/\1/p' "/lib/systemd/system/tertulia-job-$2.timer")"; }

# query MACHINE STATEMENT
query() { on "$1" runuser -u postgres -- psql -XAtq -p 7432 -c "$2"; }

has_archived() { equal t "$(query "$1" "SELECT last_archived_wal >= '$2' FROM pg_stat_archiver")"; }
archive_now() { eventually has_archived "$1" "$(query "$1" "SELECT pg_walfile_name(pg_switch_wal())")"; }

weed() { "$CHECKOUT/target/compose/bin/weed" "$@"; }
create_bucket() { prints "created bucket" weed shell -master=127.0.0.1:9333 <<<"s3.bucket.create -name backups"; }
# The bucket's files, without a key.
FILER=http://127.0.0.1:8888/buckets/backups

# Serves the bucket "backups" at https://s3.example.org:8443, with a certificate that the machines trust.
start_bucket() {
    echo "127.0.0.1 s3.example.org chat.example.org" >>/etc/hosts
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=s3.example.org -addext subjectAltName=DNS:s3.example.org,IP:127.0.0.1 \
        -keyout services.key -out services.pem 2>/dev/null
    cat services.pem >>/etc/ssl/certs/ca-certificates.crt
    mkdir -p bucket /var/log/tertulia
    AWS_ACCESS_KEY_ID=key-id AWS_SECRET_ACCESS_KEY=key-secret weed mini -dir=bucket -ip=127.0.0.1 -admin.ui=false -webdav=false \
        -master.telemetry=false -s3.port.iceberg=0 -s3.port.https=8443 -s3.cert.file=services.pem -s3.key.file=services.key &>bucket.log &
    eventually curl --cacert services.pem https://s3.example.org:8443
    eventually create_bucket
}
