# What needs Docker, Kubernetes or much time, and what can fail without a commit.
name: nightly
on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:
permissions:
  contents: read
env:
  TESTBED_TESTS: all
jobs:
  docker:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq --no-install-recommends iproute2 prometheus
      - name: Compose under the name that the tests call
        run: sudo ln -sf "$(docker info --format '{{range .ClientInfo.Plugins}}{{if eq .Name "compose"}}{{.Path}}{{end}}{{end}}')" /usr/local/bin/docker-compose
      - run: dotnet test -c Release --project tests/EndToEnd --filter-namespace '*.Docker' '*.Compose'
  kubernetes:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    env:
      TESTBED_KUBECONFIG: /tmp/kubeconfig
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - uses: helm/kind-action@v1
        with:
          cluster_name: kind
          config: .github/kind.yml
          kubeconfig: /tmp/kubeconfig
      - run: dotnet build -c Release
      - run: harness/bin/Release/net10.0/harness image --file /tmp/testbed.tar
      - run: kind load image-archive /tmp/testbed.tar
      - run: dotnet test -c Release --no-build --project tests/EndToEnd --filter-namespace '*.Kubernetes'
  upgrade:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: tests/upgrade.sh --rate 500 --max-lag 1s
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: upgrade-runs
          path: artifacts/releases/runs
  findings:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # The findings name the versions of Debian 12. The init process reaps the processes that killed nodes leave.
    container:
      image: buildpack-deps:bookworm
      options: --init --cap-add SYS_PTRACE
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends etcd-server jq nats-server npm postgresql python3-pysyncobj redis-server
      - name: Show every finding, and skip none
        shell: bash
        env:
          FINDINGS_STORES: /opt/stores
        run: |
          examples/findings/run.sh | tee findings.log
          grep -q ', 0 skipped' findings.log
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: findings-runs
          path: artifacts/findings/results
  wine:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq --no-install-recommends iproute2 wine wine64
      - name: Allow user namespaces
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: tests/wine.sh
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: wine-runs
          path: artifacts/wine/runs
  windows-and-macos:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: windows-latest, harness: ./harness.cmd }
          - { os: macos-latest, harness: ./harness.sh }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    env:
      TESTBED_TESTS: quick
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: tests/smoke.sh harness/bin/Release/net10.0/node ${{ matrix.harness }}
      # With CI set, a test would fail instead of being skipped where it lacks a program of Linux.
      - run: env -u CI dotnet test -c Release --max-parallel-test-modules 1
        if: ${{ !cancelled() }}
  advisories:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: dotnet restore -p:AuditIsError=true
