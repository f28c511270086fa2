# shellcheck shell=bash
# The parts of scripts/lint. Source this file; do not run it.

FIX=no
SETTINGS=tests/lint
TOOLS=$ROOT/target/lint-tools
# Generated and vendored files, and a package with its own ruff and mypy settings.
NOT_LINTED='/(dist|vendor)/|^web/bundle/|\.generated\.|^backend/python/.*\.py$'
TESTS='(^|/)tests/'
# These packages check their types with their own tsconfig.json.
TYPED_PACKAGES='^(web/(chat|elements|desk|console|reference)|(client/(typescript|web-encryption)|backend/node)/src)/.*\.(js|d\.ts)$'
TYPED_WITH_EXPO='^(client/react|examples/(expo|matching/phone|marketplace))/'

# checkout_files [PATH…]: to an empty repository all files are untracked. So this obeys .gitignore, finds uncommitted files, and needs
# no clone.
checkout_files() {
    [[ -d $TOOLS/empty.git ]] || git init --quiet --bare "$TOOLS/empty.git"
    git --git-dir="$TOOLS/empty.git" --work-tree=. -c core.quotePath=false ls-files --others --exclude-standard -- "$@"
}

# if_changed LINT PATH…: runs the function LINT, unless it has passed since the files under these paths last changed.
if_changed() {
    local files
    files=$(checkout_files "${@:2}" "$SETTINGS" scripts/lib/lint.sh | tar -c --verbatim-files-from -T - | cksum)
    mkdir -p "$TARGET/passed/$1"
    made_of "$TARGET/passed/$1" "$files" "$1"
}

# linted_files NAME_PATTERN [INTERPRETER]: the files with such a name, or with this interpreter in their first line.
linted_files() {
    local file first_line
    while read -r file; do
        [[ $file == '#'* || -e $file ]] || die "$file not found: update or remove its line in $SETTINGS/exempt.txt"
    done <"$SETTINGS/exempt.txt"
    checkout_files | grep -vxFf "$SETTINGS/exempt.txt" | grep -vE "$NOT_LINTED" | while read -r file; do
        first_line=
        if [[ -n ${2:-} && -f $file && -x $file ]]; then read -r first_line <"$file" || true; fi
        if [[ ! -L $file && ($file =~ $1 || $first_line == '#!'*"${2:-}"*) ]]; then say "$file"; fi
    done
}

# all_of COMMAND…: runs each, and fails at the end if any did.
all_of() {
    local command status=0
    for command in "$@"; do
        # shellcheck disable=SC2086 # a command and its words
        $command <&0 &
        wait $! || status=1
    done
    return "$status"
}

lint_rust() {
    if ! { cargo fmt --version && cargo clippy --version; } &>/dev/null; then
        rustup component add rustfmt clippy || die "rustfmt and Clippy are needed"
    fi
    if [[ $FIX == yes ]]; then cargo fmt --all; else cargo fmt --all --check; fi
    cargo clippy --locked --quiet --workspace --all-targets --keep-going -- -D warnings
    if_changed lint_wasm_crate client/web-encryption/wasm Cargo.lock web/elements/vendor
}

lint_wasm_crate() { scripts/web-encryption --lint; }

lint_javascript() {
    want_node
    install_node_tools "$SETTINGS" tests/browser scripts/lib/generate web backend/node client/{typescript,web-encryption} \
        examples/assistant
    PATH=$ROOT/$SETTINGS/node_modules/.bin:$PATH
    all_of lint_javascript_files "if_changed check_packages client/typescript client/web-encryption backend/node web tests/browser" \
        "if_changed check_react client/react client/typescript client/web-encryption examples"
}

lint_javascript_files() {
    local list files typed status=0 fix=() mode=--check
    if [[ $FIX == yes ]]; then fix=(--fix) mode=--write; fi
    list=$(linted_files '\.[cm]?[jt]sx?$' node)
    ! grep -v '\.[^/]*$' <<<"$list" || die "these cannot be checked without an extension: add .mjs"
    mapfile -t files <<<"$list"
    mapfile -t typed < <(grep -vE "$TESTS|$TYPED_PACKAGES|$TYPED_WITH_EXPO" <<<"$list")
    eslint --config "$SETTINGS/eslint.config.js" --max-warnings 0 --cache --cache-location "$TOOLS/eslint" "${fix[@]}" "${files[@]}" || status=1
    prettier "$mode" --log-level warn --cache --cache-location "$TOOLS/prettier" "${files[@]}" || status=1
    tsc --noEmit --strict --allowJs --checkJs --skipLibCheck --target esnext --module nodenext \
        --typeRoots "$SETTINGS/node_modules/@types" --types node tests/browser/support/bridge.mjs "${typed[@]}" || status=1
    return "$status"
}

check_packages() {
    local package
    for package in client/typescript client/web-encryption backend/node web; do npm --prefix "$package" run --silent check; done
    npm --prefix client/web-encryption run --silent types
}

check_react() {
    install_node_tools client/react
    npm --prefix client/react run --silent check
}

lint_python() {
    local list files file status=0 fix=() mode=(--diff)
    if [[ $FIX == yes ]]; then fix=(--fix) mode=(); fi
    want_python && want_node && install_wanted
    python_tools "$SETTINGS/requirements.txt" "$TOOLS"
    # The examples import what the back-end packages are tested with.
    install_backend_tools
    PATH=$TOOLS/venv/bin:$PATH
    list=$(linted_files '\.pyi?$' python)
    mapfile -t files <<<"$list"
    ruff check --config "$SETTINGS/ruff.toml" --no-cache --quiet "${fix[@]}" "${files[@]}" || status=1
    ruff format --config "$SETTINGS/ruff.toml" --no-cache --quiet "${mode[@]}" "${files[@]}" || status=1
    # One at a time, because programs in different folders may have the same module name.
    for file in "${files[@]}"; do
        [[ $file =~ $TESTS ]] || MYPYPATH=backend/python/src mypy --strict --follow-imports silent --no-error-summary \
            --cache-dir "$TOOLS/mypy" --python-executable "$ROOT/target/backend-tools/venv/bin/python3" "$file" || status=1
    done
    cd backend/python
    PATH=$ROOT/target/backend-tools/venv/bin:$PATH
    { ruff format --quiet "${mode[@]}" && ruff check --quiet "${fix[@]}" && mypy --no-error-summary; } || status=1
    return "$status"
}

# One file at a time: following `source` would check scripts/lib again for each script, which takes minutes. The excluded warnings are
# about what the sourced files define.
lint_shell() {
    want shellcheck shellcheck && install_wanted
    linted_files '\.sh$' sh | xargs -n 1 shellcheck --exclude=SC1091,SC2034,SC2153,SC2164
}

lint_generated() {
    deploy/grafana/generate.py --check
    scripts/bundle-web --check
    if_changed check_generated scripts/generate scripts/lib/generate docs/reference crates/wire/src client/typescript \
        client/react/{native,encryption}/src backend web/desk
}

check_generated() { scripts/generate --check; }

lint_dependencies() { all_of scripts/check-deps scripts/check-libraries; }

lint_manual() {
    install_mdbook
    PATH=$ROOT/target/mdbook/bin:$PATH PYTHONDONTWRITEBYTECODE=1 MDBOOK_LOG=warn mdbook build
    local page
    for page in docs/{start,concepts,build,moderate,operate,reference}/*.md; do
        page=${page#docs/}
        grep -qxF "Source: ${page%.md}.html" target/book/html/llms.txt || die "llms.txt lacks $page"
    done
}

lint_deployment() {
    want_prometheus && want_node && want_python && install_wanted
    all_of "if_changed check_rules deploy/prometheus" "if_changed check_dashboards deploy/grafana tests/dashboards" \
        "if_changed check_chart deploy tests/packages Cargo.toml" "if_changed check_compose compose.yaml tests/packages" \
        "if_changed check_workflows .github"
}

check_rules() {
    promtool check config deploy/prometheus/prometheus.yml
    promtool test rules deploy/prometheus/*_test.yml
}

check_dashboards() {
    install_node_tools tests/dashboards
    npm --prefix tests/dashboards test --silent
}

check_chart() {
    install_chart_tools
    PATH=$PATH:$ROOT/target/helm/bin target/manifest-tools/venv/bin/python3 -B -m unittest discover -s tests/packages -p 'chart*.py'
}

check_compose() {
    install_compose_tools
    python3 -B tests/packages/compose.py
}

check_workflows() {
    install_actionlint
    PATH=$PATH:$ROOT/target/actionlint/bin actionlint .github/workflows/*.yml
}
