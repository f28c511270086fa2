# shellcheck shell=bash
# The packages of the libraries: wheels and npm packages. Sourced by scripts/package; do not run it.

PYTHON=$ROOT/target/package-tools/venv/bin/python3

# finish_wheel WHEEL [CRATE]: strips the wheel's library, and adds the licences and the list of what is inside.
finish_wheel() {
    local unpacked tree info library lists=()
    unpacked=$(mktemp -d -p "$WORK")
    "$PYTHON" -m wheel unpack --dest "$unpacked" "$1" >/dev/null
    tree=$(echo "$unpacked"/*)
    info=$(basename "$tree"/*.dist-info)
    # maturin's bill of materials names folders of this machine; `wheel pack` writes RECORD again.
    rm -rf "${tree:?}/$info"/{sboms,RECORD}
    install -D -m 644 -t "$tree/$info/licenses" LICENSE
    if (($# > 1)); then
        library=$(find "$tree" -name '*.so')
        strip --strip-unneeded --remove-section=.comment "$library"
        warn_of_build_paths "$library"
        lists=("$unpacked/crates")
        deploy/package/notices.py "${lists[0]}" "$tree/$info/licenses/THIRD-PARTY-LICENSES" "$2"
    fi
    write_contents "$tree" "$info/CONTENTS" "${lists[@]}"
    "$PYTHON" -m wheel pack --dest-dir "$OUT" "$tree" >/dev/null
}

make_wheel() {
    install_package_tools
    if is_release; then scripts/bindings python; fi
    compgen -G 'target/bindings/python/*.whl' >/dev/null || die "there is no wheel of the client: scripts/bindings python builds it"
    finish_wheel target/bindings/python/*.whl tertulia-client-bindings
    "$PYTHON" -m pip wheel --quiet --disable-pip-version-check --no-index --no-deps --no-build-isolation \
        --wheel-dir "$WORK/backend" ./backend/python
    finish_wheel "$WORK"/backend/*.whl
}

make_npm() { node scripts/pack-npm.mjs --out "$OUT" npm >/dev/null; }

make_elements() { node scripts/pack-npm.mjs --out "$OUT" elements >/dev/null; }

make_react() { node scripts/pack-npm.mjs --out "$OUT" react >/dev/null; }
