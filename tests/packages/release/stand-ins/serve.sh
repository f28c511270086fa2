# shellcheck shell=bash
# Serves the rehearsal's registries until its input ends. It runs in a network that has only loopback.
set -euo pipefail
here=$(dirname "$0")
# shellcheck source=tests/packages/release/stand-ins/image-registry.sh
source "$here/image-registry.sh"
cd /published
ip link set lo up

# The jobs use the real names: the first is in the workflow, and twine skips existing files only with the other two.
images=ghcr.io upload=upload.pypi.org lookup=pypi.python.org
printf '127.0.0.1 localhost %s\n127.0.0.2 %s %s\n' $images $upload $lookup >hosts
start_image_registry 443 "DNS:$images,DNS:$upload,DNS:$lookup,IP:127.0.0.2"
node "$here/npm-registry.mjs" >&2 &
python3 "$here/python-index.py" >&2 &
listens http://127.0.0.1:4873/
listens https://127.0.0.2/
echo ready
cat
