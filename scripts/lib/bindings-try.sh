# shellcheck shell=bash
# scripts/bindings --try: runs the Kotlin and Swift programs of docs/build/client.md with the commands printed below them. Sourced, never run.

# shellcheck source=scripts/lib/debian-root.sh
source "$ROOT/scripts/lib/debian-root.sh"

COMPILERS=${XDG_CACHE_HOME:-$HOME/.cache}/tertulia
SWIFT_ROOT=$DEBIAN_ROOTS/swift
TRY_SECONDS=60

# Sets ROUTER, the address of the running cluster's first router.
find_router() {
    use_cluster "${TERTULIA_DATA:-$ROOT/.tertulia}"
    read_endpoints
    ROUTER=${ADDRESS[router-${ROUTERS[0]}]}
    is_ready "router-${ROUTERS[0]}" || die "the cluster in $DATA is not running: scripts/up starts it"
}

# printed HEADING LANGUAGE: the block in this language under this heading of the guide.
printed() {
    awk -v heading="### $1" -v fence='```'"$2" '
        /^```$/ { inside = 0 }
        inside { print; next }
        /^##+ / { here = $0 == heading }
        here && $0 == fence { inside = 1 }' "$ROOT/docs/build/client.md"
}

# Debian's Kotlin, 1.3, is too old for the generated source.
install_kotlin() {
    want java default-jre-headless
    [[ -e /usr/share/java/jna.jar ]] || WANTED+=(libjna-java)
    install_wanted
    if command -v kotlinc >/dev/null; then return; fi
    command -v micromamba >/dev/null || die "this needs kotlinc, or micromamba to install it"
    made_of "$COMPILERS/kotlin" 2.3.20 micromamba create --quiet --yes --no-deps -p "$COMPILERS/kotlin" -c conda-forge kotlin=2.3.20
    PATH=$COMPILERS/kotlin/libexec/kotlin/bin:$PATH
}

# Debian 12 has no Swift, and the package of Debian 13 needs that release's C library.
install_swift() {
    command -v swiftc >/dev/null || swift_root
}

# in_swift_root FOLDER COMMANDS
in_swift_root() {
    as_root unshare --pid --fork --mount-proc --root "$SWIFT_ROOT" --wd "$1" /bin/bash -euc "$2"
}

# in_folder FOLDER COMMANDS: inside the Swift root if the folder is there.
in_folder() {
    if [[ $1 == "$SWIFT_ROOT"/* ]]; then in_swift_root "${1#"$SWIFT_ROOT"}" "$2"; else (cd "$1" && bash -euc "$2"); fi
}

# answer_as_bruno GREETING OUTPUT: waits until the greeting is Bruno's newest message, answers it, and waits for the answer in the
# program's output. The answer is unique, because the conversation may hold earlier runs.
answer_as_bruno() {
    local output=$2 answer="Hello, Ana ($$.$RANDOM)" deadline=$((SECONDS + TRY_SECONDS))
    until as_bruno "$output" tail --conversation ana -n 1 --json | grep -qF "\"$1\""; do
        ((SECONDS < deadline)) || return 1
        sleep 0.2
    done
    as_bruno "$output" send --to ana "$answer" >/dev/null
    until grep -qxF "bruno: $answer" "$output"; do
        ((SECONDS < deadline)) || return 1
        sleep 0.2
    done
}

as_bruno() { "$ROOT/scripts/chat" --router "ws://$ROUTER/v1/ws" --data "$1.bruno" --as bruno "${@:2}"; }

# try_program LANGUAGE LIBRARY
try_program() {
    local language=$1 name=${1^} parent=${TMPDIR:-/tmp} file=Hello.kt folder commands
    "install_$language"
    if [[ $language == swift ]]; then
        file=main.swift
        command -v swiftc >/dev/null || parent=$SWIFT_ROOT/tmp
    fi
    # Laid out like the checkout, where the guide runs its commands.
    folder=$(mktemp -d "$parent/tertulia-$language.XXXXXX")
    mkdir -p "$folder/target/bindings/build/library"
    cp -r "$ROOT/target/bindings/$language" "$folder/target/bindings"
    cp "$2" "$folder/target/bindings/build/library/libtertulia.so"
    printed "$name" "$language" >"$folder/$file"
    commands=$(printed "$name" sh)
    commands=${commands//127.0.0.1:8001/$ROUTER}

    in_folder "$folder" "${commands%$'\n'*}" || die "the $name program does not compile; see $folder"
    # The last command runs the program, which is stopped when Bruno's end of the pipe closes.
    answer_as_bruno "Hello from $name!" "$folder/output" |
        in_folder "$folder" "${commands##*$'\n'} >output & cat; kill \$!" ||
        die "the $name program did not send its message and print the answer; see $folder"
    say "$language: the program ran and printed:"
    tail -n 2 "$folder/output"
    rm -rf "$folder"
}
