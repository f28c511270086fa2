# shellcheck shell=bash
# A real image registry. Source this file; do not run it.

listens() { curl --silent --insecure --retry 30 --retry-delay 1 --retry-connrefused -o /dev/null "$1"; }

# start_image_registry PORT NAMES: its user is "ci", with the password "packages". Writes tls.crt and tls.key, for these
# subjectAltNames, into the working folder.
start_image_registry() {
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext "subjectAltName=$2" -keyout tls.key -out tls.crt 2>/dev/null
    # shellcheck disable=SC2016 # bcrypt
    echo 'ci:$2b$04$AKf3FNRF8jLruw8BxQaGOeQVetar6.px6nRVlmoTdgIVWvnAWguBC' >users
    jq -n --arg address "127.0.0.1:$1" '{version: "0.1", storage: {inmemory: {}}, auth: {htpasswd: {realm: "test", path: "users"}},
        http: {addr: $address, tls: {certificate: "tls.crt", key: "tls.key"}}}' >registry.yml
    docker-registry serve registry.yml >&2 &
    listens "https://127.0.0.1:$1/v2/"
}
