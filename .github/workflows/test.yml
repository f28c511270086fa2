# The lints and the everyday suite on every change, and all tests before a release.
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
  group: test-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: rust:1.95.0-bookworm
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with: {persist-credentials: false}
      # The checkout belongs to the runner's user, and the container runs as root.
      - run: git config --system safe.directory "$PWD"
      - uses: actions/setup-node@53b83947a5a98c8d113130e565377fae1a50d02f # v6.3.0
        with: {node-version: 20, package-manager-cache: false}
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with: {init-shell: none, generate-run-shell: false}
      - run: scripts/lint

  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    # Debian 12, as the scripts expect, and the compiler of tests/instructions/baseline.toml. Some tests create network namespaces, and
    # --init reaps the daemons that end.
    container:
      image: rust:1.95.0-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        # Earlier releases are built from the history.
        with: {persist-credentials: false, fetch-depth: 0}
      - run: git config --system safe.directory "$PWD"
      - uses: actions/setup-node@53b83947a5a98c8d113130e565377fae1a50d02f # v6.3.0
        with: {node-version: 20, package-manager-cache: false}
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with: {init-shell: none, generate-run-shell: false}
      - if: ${{ !inputs.all }}
        run: scripts/test --upgrade
      - if: inputs.all
        run: scripts/test --all
      - if: failure()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with: {name: test-logs, path: target/test-logs, overwrite: true, if-no-files-found: ignore}
