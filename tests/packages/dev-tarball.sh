# shellcheck shell=bash
# From the tarball to a chat with a photo, without root, bash or Redis: tests/packages/sandbox bash "$PWD/tests/packages/dev-tarball.sh"
# shellcheck source=tests/packages/dev-lib.sh
source "$(dirname "$0")/dev-lib.sh"

step "unpacking"
package tarball
as_dana tar -xf "$PWD"/tertulia-*-glibc*.tar*
bin=$(echo /home/dana/tertulia-*/bin)
rm -rf /usr/lib/postgresql /usr/bin/{redis,valkey}-server
chmod o-x /usr/bin/bash

step "without Postgres it prints the command that installs it"
refuses "install it with: sudo apt install postgresql" as_dana "$bin/tertulia-server" dev

step "with conda's Postgres and no Redis, people chat"
as_dana mkdir -p miniforge3/envs/db
mount --bind "$CHECKOUT/target/conda-postgres" /home/dana/miniforge3/envs/db
start_dev "${AS_DANA[@]}" "$bin/tertulia-server" dev
prints "from /home/dana/miniforge3/envs/db/bin" cat dev.log
prints "push notifications and webhooks wait" cat dev.log
has_photo "$(send_photo)"
prints active as_dana "$bin/tertuliactl" nodes
stop_dev
step "done"
