# The lints and the everyday suite on every change. nightly.yml and release.yml call this for all tests, in four jobs.
name: test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      all: {description: Run the long tests too, type: boolean, default: false}

permissions:
  contents: read

concurrency:
  group: test-${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: rust:1.100.1-bookworm
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with: {persist-credentials: false}
      # The checkout belongs to the runner's user, and the container runs as root.
      - run: git config --system safe.directory "$PWD"
      - uses: actions/setup-node@53b83947a5a98c8d113130e565377fae1a50d02f # v6.3.0
        with: {node-version: 26, package-manager-cache: false}
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with: {init-shell: none, generate-run-shell: false}
      - uses: Swatinem/rust-cache@6323deb102c322ba6fcbdcafc7e3dddab59af2b6 # v2.9.2
      - run: scripts/lint

  # As in the release's build, which has no micromamba and so gets llvm-profdata from rustup. A fault must show before the tag.
  pgo-tools:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    container:
      image: rust:1.100.1-bookworm
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with: {persist-credentials: false}
      - run: scripts/package --try-pgo

  test:
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(inputs.all && '[1,2,3,4]' || '[1]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    # Debian 12, as the scripts expect, and the compiler of tests/instructions/baseline.toml. Some tests create network namespaces, and
    # --init reaps the daemons that end.
    container:
      image: rust:1.100.1-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        # The last release's programs and manual come from the history.
        with: {persist-credentials: false, fetch-depth: 0}
      - run: git config --system safe.directory "$PWD"
      - uses: actions/setup-node@53b83947a5a98c8d113130e565377fae1a50d02f # v6.3.0
        with: {node-version: 26, package-manager-cache: false}
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with: {init-shell: none, generate-run-shell: false}
      # The compiled dependencies. This action empties the rest of target/ before it saves, so it must come first: saving is in reverse order.
      - uses: Swatinem/rust-cache@6323deb102c322ba6fcbdcafc7e3dddab59af2b6 # v2.9.2
        with: {key: "${{ inputs.all }}-${{ matrix.part }}", cache-on-failure: true}
      # The last release's programs, which never change.
      - uses: actions/cache@cdf6c1fa76f9f475f3d7449005a359c84ca0f306 # v5.0.3
        with:
          path: target/releases
          key: releases-${{ inputs.all }}-${{ matrix.part }}-${{ hashFiles('tests/releases/*/commit') }}
      - if: ${{ !inputs.all }}
        run: scripts/test --upgrade && scripts/check-compatibility --short
      - if: inputs.all
        run: scripts/test --all --partition hash:${{ matrix.part }}/4
      - if: failure()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with: {name: "test-logs-${{ matrix.part }}", path: target/test-logs, overwrite: true, if-no-files-found: ignore}
