# Checks each change, and builds the release packages and the image. It publishes nothing.
name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    name: Checks and tests
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          # The speed gate builds an earlier commit.
          fetch-depth: 0
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - name: Let the tests mount small disks
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/run

  release:
    name: Release and image for ${{ matrix.arch }}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        include:
          - { arch: x64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    steps:
      - uses: actions/checkout@v5
      # The package is built on Debian 12, the oldest supported system, and is the one that the image installs.
      - name: Build the package and the image
        run: |
          docker build --file scripts/deploy/Dockerfile --target build --tag basalt-build .
          docker build --file scripts/deploy/Dockerfile --tag basalt-server:local .
          docker cp "$(docker create basalt-build)":/source/build/release release
          docker save basalt-server:local | gzip > release/basalt-server-image-${{ matrix.arch }}.tar.gz
      - name: Start the image
        run: |
          docker run --detach --name basalt --publish 127.0.0.1:9090:9090 basalt-server:local
          curl --fail --retry 30 --retry-delay 1 --retry-all-errors http://127.0.0.1:9090/ready
          docker stop basalt
      - uses: actions/upload-artifact@v4
        with:
          name: basalt-linux-${{ matrix.arch }}
          path: release/
          if-no-files-found: error
