# shellcheck shell=bash
# Creates, reads and edits the configuration.

# The Debian package has done this already; the tarball has not.
create_user_and_configuration() {
    getent passwd tertulia >/dev/null ||
        useradd --system --user-group --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin tertulia
    [[ -d $ETC ]] || install -d -m 750 -g tertulia "$ETC"
    [[ -e $CONFIG ]] || install -m 644 "$PREFIX/share/tertulia/cluster.toml" "$CONFIG"
    [[ -d /var/lib/tertulia ]] || install -d -m 750 -o tertulia -g tertulia /var/lib/tertulia
}

# The server can read its own keys. Those of the authority and of tertuliactl are for root alone.
create_certificates() {
    # Certificates without the authority's key are the operator's own.
    if [[ -e $ETC/pki/ca.pem && ! -e $ETC/pki/ca.key ]]; then return; fi
    if [[ ! -d $ETC/pki ]]; then
        say "creating certificates in $ETC/pki"
        # Purging the package deletes the folder only if it has this file.
        install -d -m 700 "$ETC/pki" && : >"$ETC/pki/.made-by-setup"
    fi
    ctl --set "tls.dir=$ETC/pki" pki >/dev/null
    local file
    for file in "$ETC"/pki/{ca.pem,jwt.pub.pem,{issuer,{node,router,worker}{,-1}}.{pem,key}}; do
        if [[ -e $file ]]; then chgrp tertulia "$file" && chmod 640 "$file"; fi
    done
    chgrp tertulia "$ETC/pki" && chmod 750 "$ETC/pki"
}

# Runs a command with the variables that systemd gives the server. The files are not shell: a value may have spaces without quotes.
in_environment() (
    local file name value
    for file in "$FOLDER/tertulia.env" "$FOLDER/server.env"; do
        [[ -e $file ]] || continue
        while IFS='=' read -r name value || [[ -n $name ]]; do
            [[ $name =~ ^[A-Za-z_][A-Za-z0-9_]*$ ]] || continue
            export "$name=$(unquote "${value%$'\r'}")"
        done <"$file"
    done
    "$@"
)

unquote() { if [[ $1 == \"*\" || $1 == \'*\' ]]; then say "${1:1:-1}"; else say "$1"; fi; }
ctl() { in_environment "$PREFIX/bin/tertuliactl" --config "$FOLDER/cluster.toml" "$@"; }

# Prints the endpoints, or fails on a mistake in the configuration. `tertuliactl endpoints` accepts only plain DSNs and
# Redis URLs. Any other form cannot be the shipped default, so a placeholder replaces it.
endpoints() {
    local store=(--set 'stores.1.dsn=host=elsewhere user=any dbname=any') redis=(--set redis.url=redis://elsewhere)
    ctl endpoints 2>/dev/null || ctl "${redis[@]}" endpoints 2>/dev/null ||
        ctl "${store[@]}" endpoints 2>/dev/null || ctl "${store[@]}" "${redis[@]}" endpoints
}

# Sets ROUTER, STORE and REDIS to their addresses.
read_endpoints() {
    local all
    all=$(endpoints) || exit 2
    [[ $(grep -E '^(node|router) ' <<<"$all" | cut -d' ' -f1,2 | paste -sd' ') == "node 1 router 1" ]] ||
        die "$CONFIG has other nodes or routers than number 1: start such a cluster as docs/operate/operations.md describes"
    ROUTER=$(sed -n 's/^router 1 //p' <<<"$all")
    STORE=$(sed -n 's/^store 1 //p' <<<"$all")
    REDIS=$(sed -n 's/^redis //p' <<<"$all")
}

# The start of an awk program that reads TOML by lines. It sets section, is_header, and key if the line has one.
# shellcheck disable=SC2016
TOML='
    FNR == 1 { section = "" }
    { key = ""; is_header = $0 ~ /^[ \t]*\[/ }
    is_header { section = $0; sub(/\].*/, "", section); gsub(/[[ \t"]/, "", section) }
    /^[ \t]*[a-z_.]+[ \t]*=/ { key = $0; sub(/=.*/, "", key); gsub(/[ \t]/, "", key) }
'

# edit_configuration AWK_ARGUMENT…
edit_configuration() {
    awk "$@" "$FOLDER/cluster.toml" >"$SCRATCH/edited"
    cat "$SCRATCH/edited" >"$FOLDER/cluster.toml"
}

variable_of() { local name=TERTULIA.$1.$2 && name=${name^^} && say "${name//./__}"; }

# path_of SECTION KEY: prints the key's value as an absolute path, or nothing.
path_of() {
    local path
    path=$(in_environment printenv "$(variable_of "$1" "$2")" ||
        awk -F "[\"']" -v wanted="$1.$2" "$TOML"' section "." key == wanted { print $2 }' "$FOLDER/cluster.toml")
    if [[ $path == [^/]* ]]; then say "$ETC/$path"; else say "$path"; fi
}

# set_key SECTION KEY [VALUE]: sets the key, or removes it if there is no value. Setting NAME_file also replaces NAME.
set_key() {
    local variable
    for variable in "$(variable_of "$1" "$2")" "$(variable_of "$1" "${2%_file}")"; do
        if in_environment printenv "$variable" >/dev/null; then die "$variable would override this option: remove it from $ETC/*.env"; fi
    done
    edit_configuration -v wanted="$1" -v name="$2" -v line="${3:+$2 = \"$3\"}" "$TOML"'
        { is_old = section == wanted && (key == name || key "_file" == name) }
        NR == FNR { has_old += is_old; next }
        !is_old { print }
        line != "" && (has_old ? is_old : section == wanted) { print line; line = "" }
        END { if (line != "") print "\n[" wanted "]\n" line }' "$FOLDER/cluster.toml"
}

# put_file PATH INSTALL_OPTION…: replaces the file with standard input, so that no reader sees a part of it.
put_file() {
    rm -f "$1.partial"
    install "${@:2}" /dev/null "$1.partial"
    cat >"$1.partial"
    sync "$1.partial"
    mv -f "$1.partial" "$1"
}

put_secret() { put_file "$FOLDER/$1" -m 640 -g tertulia; }

# copy_configuration FROM TO: cluster.toml is copied even if it is a link, so that edits of the two stay apart.
copy_configuration() {
    rm -rf "$2"
    cp -a "$1/." "$2"
    cp -pL --remove-destination "$1/cluster.toml" "$2"
}

# files_in FOLDER [FIND_TEST…]: the files of a configuration, each ended by a zero byte.
files_in() { find -H "$1" -xtype f ! -name '*.rejected-*' ! -name '*.replaced-*' ! -name '*.partial' "${@:2}" -printf '%P\0' | sort -z; }

# The files that turn a feature on by existing.
SWITCHES=(domain bucket.env tertulia.env server.env)

# install_configuration FROM [LABEL]: installs the configuration in FROM into $ETC. With LABEL, the old version of each
# changed file is kept next to the new one.
install_configuration() {
    local name names suffix
    suffix=${2:-}-$(date -u +%Y%m%dT%H%M%SZ)
    mapfile -d '' names < <(files_in "$1" ! -path "$1/cluster.toml")
    # cluster.toml is last, because a running server reads the files that it names at once.
    for name in "${names[@]}" "${SWITCHES[@]}" cluster.toml; do
        if cmp -s "$1/$name" "$ETC/$name"; then continue; fi
        if [[ -n ${2:-} && -e $ETC/$name ]]; then
            cp -p --backup=numbered "$ETC/$name" "$ETC/$name.$suffix"
            say "the $2 file is kept as $ETC/$name.$suffix"
        fi
        if [[ ! -e $1/$name ]]; then
            rm -f "$ETC/$name"
        elif [[ -e $ETC/$name && ($name == cluster.toml || ! -L $ETC/$name) ]]; then
            local target
            target=$(readlink -f "$ETC/$name")
            cp -a "$1/$name" "$target.partial"
            sync "$target.partial"
            mv -f "$target.partial" "$target"
        else
            (cd "$1" && cp -a --parents --remove-destination -- "$name" "$ETC")
        fi
    done
}
