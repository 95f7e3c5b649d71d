# Holds the nodes of each pull request against those of its base: made by `harness gate init`.
name: gate
on: pull_request
permissions:
  contents: read
jobs:
  gate:
    runs-on: ubuntu-latest
    timeout-minutes: 40
    strategy:
      fail-fast: false
      matrix:
        strategy: [raft, ecc]
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 2
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq zlib1g-dev
      - run: ./harness.sh gate --options testbed.gate.json --strategy ${{ matrix.strategy }} --results gate
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: gate-${{ matrix.strategy }}
          path: gate
