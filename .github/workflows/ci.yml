name: ci
on:
  push:
    branches: [main]
  pull_request:
jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        part: [quick, unit, concurrent, serial]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: bash .ci/run ${{ matrix.part }}
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: tests-${{ matrix.part }}
          path: |
            artifacts/failed-runs
            artifacts/test-times.txt
          if-no-files-found: ignore
  packages:
    if: github.event_name == 'push'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq clang gcc-aarch64-linux-gnu
      - run: ./pack.sh --archives linux-x64 linux-arm64 any
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: artifacts/packages
