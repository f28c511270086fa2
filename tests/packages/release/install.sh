# shellcheck shell=bash
# Installs the rehearsal's release as the manual says, and uses it: bash install.sh FUNCTION
# The functions fetch_… run first, with the internet, and get other people's packages. The others reach only the stand-ins.
# shellcheck source=tests/packages/lib.sh
source "$(dirname "$0")/../lib.sh"
ASSETS=/published/assets
export DEBIAN_FRONTEND=noninteractive

fetch_for_servers() {
    apt-get update -qq
    apt-get install -y -qq --download-only /artifacts/*/tertulia_*_amd64.deb
}

install_servers() {
    step "the GitHub release"
    grep -qF "\"v$VERSION\", \"isDraft\": false" /published/releases.json
    (cd $ASSETS && sha256sum --check --quiet SHA256SUMS)

    step "the Debian package, on a system that has nothing else"
    apt-get install -y -qq $ASSETS/tertulia_*_amd64.deb >/dev/null
    prints "ready at $ROUTER" tertulia-setup --secret-file - "${CLAIMS[@]}" <<<"$SECRET"
    prints active tertuliactl nodes
    tertuliactl verify
}

fetch_for_libraries() {
    local file
    apt-get update -qq
    apt-get install -y -qq --no-install-recommends postgresql redis-server >/dev/null
    python3 -m venv venv
    venv/bin/pip download --quiet --dest dependencies /artifacts/*/tertulia_backend-*.whl
    rm dependencies/tertulia*
    echo '{"private": true}' >package.json
    for file in /artifacts/*/*.tgz; do tar -xOf "$file" package/package.json; done |
        jq -r '.dependencies // {} | to_entries[] | select(.key | startswith("tertulia") | not) | "\(.key)@\(.value)"' |
        xargs -d '\n' npm install --loglevel error --no-audit --no-fund
}

install_libraries() {
    local container image=ghcr.io/owner/tertulia:$VERSION
    step "the tarball"
    tar -C /usr/local --strip-components=1 -xf $ASSETS/tertulia-*-x86_64-glibc*.tar.gz
    TERTULIA__AUTH__API_KEYS__TEST=$(printf %s "$API_KEY" | sha256sum | cut -d' ' -f1) \
        /usr/local/sbin/tertulia-setup --secret-file - "${CLAIMS[@]}" <<<"$SECRET"

    step "the wheels"
    venv/bin/pip install --quiet --index-url https://127.0.0.2/simple --find-links dependencies tertulia-{client,backend}=="$VERSION"
    venv/bin/python3 "$HERE/libraries.py"

    step "the npm packages"
    # Without their peers React and Expo, which are large.
    npm install --loglevel error --no-audit --no-fund --legacy-peer-deps \
        tertulia-{client,backend,elements,web-encryption,react,react-native,react-native-encryption}@"$VERSION"
    cp "$HERE/libraries.mjs" .
    node libraries.mjs tertulia-client tertulia-backend

    step "the image and the chart"
    helm registry login --username ci --password-stdin ghcr.io <<<packages
    prints "image: $image" helm template oci://ghcr.io/owner/charts/tertulia --version "$VERSION" --set store.dsn=host=postgres
    equal "amd64 arm64" "$(skopeo inspect --creds ci:packages --raw "docker://$image" | jq -r '[.manifests[].platform.architecture] | sort | join(" ")')"
    container=$(buildah from --quiet --creds ci:packages "$image")
    prints join-token chroot "$(buildah mount "$container")" /usr/local/bin/tertuliactl --help
}

"$1"
