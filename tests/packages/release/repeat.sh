# shellcheck shell=bash
# The steps of the release workflow, each repeated after a failure: tests/packages/sandbox bash "$PWD/tests/packages/release/repeat.sh"
# The image registry is real. npm's registry and gh are stand-ins.
# shellcheck source=tests/packages/lib.sh
source "$(dirname "$0")/../lib.sh"
STAND_INS=$HERE/release/stand-ins
# shellcheck source=tests/packages/release/stand-ins/image-registry.sh
source "$STAND_INS/image-registry.sh"
PATH=$PWD/bin:$PATH:$CHECKOUT/target/helm/bin
VERSION=$(jq -r .version "$CHECKOUT/package.json")
export TERTULIA_PACKAGES=$PWD/packages
release() { "$CHECKOUT/scripts/release" "$@"; }
mkdir /var/log/tertulia bin packages checkout

step "the tag, the packages and the changelog must agree"
git -C "$CHECKOUT" -c safe.directory='*' ls-files -z --cached --others --exclude-standard scripts '*.toml' '*package.json' '*Chart.yaml' |
    tar -C "$CHECKOUT" --null -cT - | tar -xC checkout
echo "## $VERSION" >checkout/CHANGELOG.md
checkout/scripts/release check "v$VERSION"
refuses "the tag is v0.0.1" checkout/scripts/release check v0.0.1
for file in client/react/native/package.json backend/python/pyproject.toml deploy/kubernetes/Chart.yaml; do
    sed -i.before "0,/$VERSION/s//0.0.1/" "checkout/$file"
    refuses "$file does not have" checkout/scripts/release check "v$VERSION"
    mv "checkout/$file"{.before,}
done
echo "## $VERSION (unreleased)" >checkout/CHANGELOG.md
refuses CHANGELOG.md checkout/scripts/release check "v$VERSION"

step "the tarball for macOS, with this system's programs"
"$CHECKOUT/scripts/package-macos.py" --out packages
tar -xf packages/*.tar.gz
has_contents "tertulia-$VERSION" share/doc/tertulia tokio linkify-it s3s
equal tertulia-server "$(readlink "tertulia-$VERSION/bin/tertuliactl")"
prints join-token "tertulia-$VERSION/bin/tertuliactl" --help

step "the image and the chart"
start_image_registry 5000 IP:127.0.0.1 2>/var/log/tertulia/registry.log
export SSL_CERT_FILE=$PWD/tls.crt CURL_CA_BUNDLE=$PWD/tls.crt REGISTRY_USER=ci REGISTRY_PASSWORD=packages
refuses "there is no" release registry 127.0.0.1:5000/Owner
# image.sh tests the real image. These are empty, and exist for both architectures.
for pair in x86_64:amd64 aarch64:arm64; do
    container=$(buildah from --quiet scratch)
    buildah config --arch "${pair#*:}" "$container"
    buildah commit --quiet --rm "$container" "oci-archive:packages/tertulia-$VERSION-linux-${pair%:*}.oci.tar:tertulia:$VERSION"
done
REGISTRY_PASSWORD=wrong refuses "invalid username/password" release registry 127.0.0.1:5000/Owner
# shellcheck disable=SC2016
printf '#!/bin/sh\n[ "$1" != push ] || { echo "the push fails"; exit 1; }\nexec "%s" "$@"\n' "$(type -P helm)" | install /dev/stdin bin/helm
refuses "the push fails" release registry 127.0.0.1:5000/Owner
rm bin/helm
prints "owner/tertulia:$VERSION is already published" release registry 127.0.0.1:5000/Owner
prints "charts/tertulia:$VERSION is already published" release registry 127.0.0.1:5000/Owner
equal "amd64 arm64" "$(curl --fail --silent --user ci:packages -H "accept: application/vnd.oci.image.index.v1+json" \
    "https://127.0.0.1:5000/v2/owner/tertulia/manifests/$VERSION" | jq -r '[.manifests[].platform.architecture] | sort | join(" ")')"
helm registry login --username ci --password-stdin 127.0.0.1:5000 <<<packages
prints "image: 127.0.0.1:5000/owner/tertulia:$VERSION" \
    helm template oci://127.0.0.1:5000/owner/charts/tertulia --version "$VERSION" --set store.dsn=host=postgres

step "the npm packages"
node "$STAND_INS/npm-registry.mjs" tertulia-react >/var/log/tertulia/npm.log 2>&1 &
echo "//127.0.0.1:4873/:_authToken=trusted" >npmrc
export NPM_CONFIG_REGISTRY=http://127.0.0.1:4873/ npm_config_registry=http://127.0.0.1:4873/ npm_config_userconfig=$PWD/npmrc
listens "$npm_config_registry"
GITHUB_SERVER_URL=https://git.example GITHUB_REPOSITORY=owner/chat node "$CHECKOUT/scripts/pack-npm.mjs" --out packages npm
refuses "there is no $PWD/packages/tertulia-react-$VERSION.tgz" release npm
# Only their manifests, because compiling them writes to the checkout. The guides' tests pack the real ones.
(cd packages && npm pack --silent --offline --ignore-scripts "$CHECKOUT"/client/{react/{hooks,native,encryption},web-encryption} "$CHECKOUT/web/elements")
refuses "the first upload fails" release npm
prints "tertulia-backend@$VERSION is already published" release npm
equal 7 "$(release npm | grep -c 'already published')"
equal git+https://git.example/owner/chat.git "$(npm view tertulia-client repository.url)"

step "the GitHub release"
ln -s "$STAND_INS/bin/gh" bin
export PUBLISHED=$PWD GH_TOKEN=contents
FAIL=yes refuses "" release github
equal true "$(jq '.[0].isDraft' releases.json)"
release github
equal false "$(jq '.[0].isDraft' releases.json)"
(cd assets && sha256sum --check --quiet SHA256SUMS && equal 10 "$(wc -l <SHA256SUMS)")
prints "already published" release github

step "before the first upload, a missing or unfit package is found"
others=(packages/{"tertulia-$VERSION"-{macos-arm64,linux-{x86_64,aarch64}-glibc2.34}.tar.gz,"tertulia_$VERSION"-1_{amd64,arm64}.deb}
    packages/tertulia_{backend-"$VERSION"-py3-none-any,client-"$VERSION"-py3-none-manylinux_2_34_{x86_64,aarch64}}.whl)
touch "${others[@]}"
release verify
for file in "${others[@]}"; do
    rm "$file"
    refuses "there is no" release verify
    touch "$file"
done
echo damaged >"packages/tertulia-client-$VERSION.tgz"
refuses TAR_BAD_ARCHIVE release verify
cp packages/tertulia-"$VERSION"-linux-{x86_64,aarch64}.oci.tar
refuses "is not an image for arm64" release verify
step "done"
