name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      # The tests use the packages of Debian 12, and need root for mounts, namespaces and cgroups.
      image: node:26-bookworm
      options: --privileged --init --cgroupns=host --shm-size=8g
    steps:
      - uses: actions/checkout@v5
        with:
          # The compatibility tests build the last release from the history.
          fetch-depth: 0
          persist-credentials: false
      - name: Make root the owner of the checkout, as git requires
        run: chown -R root:root .
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          cache: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: .ci/run
