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

make_npm() { pack_npm client/typescript backend/node; }

make_react() {
    # Packing compiles into the checkout, so two runs take turns.
    {
        flock 9
        install_node_tools client/react
        pack_npm client/typescript client/react/{hooks,native}
    } 9<client/react/package.json
}

# pack_npm FOLDER…
pack_npm() {
    local package folder name npm=(npm --silent --offline --no-update-notifier)
    for package in "$@"; do
        folder=$(mktemp -d -p "$WORK")
        # npm chooses the files.
        name=$("${npm[@]}" pack --pack-destination "$folder" "./$package") || die "could not pack $package: $name"
        tar -xzf "$folder/$name" -C "$folder"
        install -m 644 LICENSE "$folder/package"
        # Without `files`, npm packs all that is there now. The rest concerns only the checkout.
        (cd "$folder/package" && "${npm[@]}" pkg delete files private scripts devDependencies)
        write_contents "$folder/package" CONTENTS
        "${npm[@]}" pack --pack-destination "$OUT" "$folder/package" >/dev/null
    done
}
