name: ci
on:
  push:
    branches: [main]
  pull_request:
jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: bash .ci/run
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: failed-runs
          path: artifacts/failed-runs
          if-no-files-found: ignore
  packages:
    if: github.event_name == 'push'
    runs-on: ubuntu-latest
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
