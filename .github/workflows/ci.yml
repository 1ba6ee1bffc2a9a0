# This workflow has never run: it was only checked with actionlint.
name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    container: &container
      image: mambaorg/micromamba:debian12
      # The tests make network namespaces and mount small disks.
      options: --user root --privileged --init --shm-size 2g
    steps:
      - &install-git
        name: Install git, so that the checkout is a repository
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0  # without the last release, clang-tidy checks every unit
      - &install-tools
        name: Install GCC, CMake and Node.js
        run: |
          scripts/toolchain /opt/tools
          echo /opt/tools/bin >>"$GITHUB_PATH"
      - run: .ci/run

  sanitize:
    runs-on: ubuntu-24.04
    container: *container
    steps:
      - *install-git
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - *install-tools
      - run: ./test sanitize warnings

  package:
    if: github.ref_type == 'tag'
    needs: [test, sanitize]
    runs-on: ubuntu-24.04
    container:
      image: mambaorg/micromamba:debian12
      # The packages are built and tried in Debian roots of their own.
      options: --user root --privileged --init
    steps:
      - *install-git
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - *install-tools
      - run: scripts/release
      - uses: actions/upload-artifact@v6
        with:
          name: dist
          path: build/dist
          if-no-files-found: error

  # Apart, so that nothing that the build runs has a token that can write.
  publish:
    needs: package
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: dist
      - run: |
          sha256sum --check SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes kadenza_* SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
