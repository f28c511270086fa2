# Builds and publishes a release when its tag is pushed. "Make a release" in CONTRIBUTING.md has the set-up that this needs.
#
# Jobs that build cannot publish, and each job that publishes has only its own permission. They start after every check, and skip what
# is already published, so a failed run can be repeated. tests/packages/rehearse runs this file without GitHub.
name: release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

concurrency: release-${{ github.ref }}

jobs:
  check:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with: {persist-credentials: false}
      - run: scripts/release check "$GITHUB_REF_NAME"

  test:
    needs: check
    uses: ./.github/workflows/test.yml
    with: {all: true}

  build-linux:
    needs: check
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    # Debian 12 is the oldest system that the packages run on. buildah needs the privileges.
    container:
      image: rust:1.100.1-bookworm
      options: --privileged
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        # The Debian package's revision is the number of commits.
        with: {persist-credentials: false, fetch-depth: 0}
      # The checkout belongs to the runner's user, and the container runs as root.
      - run: git config --system safe.directory "$PWD"
      - run: scripts/package --pgo deb tarball image wheel
      # The back end's wheel is for every architecture, so one job provides it.
      - if: runner.arch == 'ARM64'
        run: rm target/packages/tertulia_backend-*.whl
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: packages-${{ matrix.runner }}
          path: target/packages/tertulia*
          overwrite: true
          if-no-files-found: error

  build-macos:
    needs: check
    runs-on: macos-15
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with: {persist-credentials: false}
      - run: scripts/package-macos.py
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with: {name: packages-macos, path: target/packages/tertulia*, overwrite: true, if-no-files-found: error}

  build-npm:
    needs: check
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with: {persist-credentials: false}
      - uses: actions/setup-node@53b83947a5a98c8d113130e565377fae1a50d02f # v6.3.0
        with: {node-version: 26, package-manager-cache: false}
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with: {init-shell: none, generate-run-shell: false}
      - run: scripts/phone-encryption
      - run: node scripts/pack-npm.mjs npm elements encryption
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with: {name: packages-npm, path: target/packages/tertulia*, overwrite: true, if-no-files-found: error}

  # A published version cannot be replaced, so the packages are checked first, with the tools that upload them.
  verify:
    needs: [build-linux, build-macos, build-npm]
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with: {persist-credentials: false}
      - uses: actions/setup-node@53b83947a5a98c8d113130e565377fae1a50d02f # v6.3.0
        with: {node-version: 26, package-manager-cache: false}
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with: {pattern: packages-*, merge-multiple: true, path: target/packages}
      - run: scripts/release verify
      - run: python3 -m venv target/twine && target/twine/bin/pip install --quiet --no-deps -r deploy/package/twine.txt
      - run: target/twine/bin/twine check --strict target/packages/*.whl

  publish-image-and-chart:
    needs: [test, verify]
    runs-on: ubuntu-24.04
    environment: release
    permissions: {contents: read, packages: write}
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with: {persist-credentials: false}
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with: {pattern: packages-*, merge-multiple: true, path: target/packages}
      - run: scripts/release registry "ghcr.io/$GITHUB_REPOSITORY_OWNER"
        env:
          REGISTRY_USER: ${{ github.actor }}
          REGISTRY_PASSWORD: ${{ github.token }}

  publish-npm:
    needs: [test, verify]
    runs-on: ubuntu-24.04
    environment: release
    permissions: {contents: read, id-token: write}
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with: {persist-credentials: false}
      - uses: actions/setup-node@53b83947a5a98c8d113130e565377fae1a50d02f # v6.3.0
        with: {node-version: 26, package-manager-cache: false}
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with: {name: packages-npm, path: target/packages}
      - run: scripts/release npm

  publish-python:
    needs: [test, verify]
    runs-on: ubuntu-24.04
    environment: release
    permissions: {id-token: write}
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with: {pattern: packages-ubuntu-*, merge-multiple: true, path: packages}
      - run: mkdir dist && mv packages/*.whl dist
      # deploy/package/twine.txt has the same twine.
      - uses: pypa/gh-action-pypi-publish@dc37677b2e1c63e2034f94d8a5b11f265b73ba33 # v1.14.2
        with: {skip-existing: true}

  # Last, so that a release is announced only when all of it is available.
  publish-github:
    needs: [publish-image-and-chart, publish-npm, publish-python]
    runs-on: ubuntu-24.04
    permissions: {contents: write}
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with: {persist-credentials: false}
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with: {pattern: packages-*, merge-multiple: true, path: target/packages}
      - run: scripts/release github
        env:
          GH_TOKEN: ${{ github.token }}
