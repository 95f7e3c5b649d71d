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
  new-seeds:
    strategy:
      fail-fast: false
      matrix:
        part: [quick, unit]
    runs-on: ubuntu-24.04
    timeout-minutes: 45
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
      - name: Draw and print the seeds
        run: |
          for name in TESTBED_PROPERTY_SEED TESTBED_CHECKER_SEED; do
            echo "$name=$(shuf -i 1-1000000000 -n 1)"
          done | tee -a "$GITHUB_ENV" "$GITHUB_STEP_SUMMARY"
      - run: env -u TESTBED_TESTS bash .ci/run ${{ matrix.part }}
  docker:
    runs-on: ubuntu-24.04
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
    runs-on: ubuntu-24.04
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
      - run: harness/bin/Release/net11.0/harness image --file /tmp/testbed.tar
      - run: kind load image-archive /tmp/testbed.tar
      - run: dotnet test -c Release --no-build --project tests/EndToEnd --filter-namespace '*.Kubernetes'
  upgrade:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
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
    runs-on: ubuntu-24.04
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
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: >-
          apt-get update -qq && apt-get install -y -qq --no-install-recommends etcd-server galera-4 iproute2 jq
          mariadb-server nats-server npm patroni postgresql python3-etcd python3-kazoo python3-pysyncobj redis-server
          rsync zookeeper
      - run: micromamba create -y -q -p /opt/mongodb -c conda-forge mongodb && ln -s /opt/mongodb/bin/mongod /usr/local/bin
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
    runs-on: ubuntu-24.04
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
      - run: tests/smoke.sh harness/bin/Release/net11.0/node ${{ matrix.harness }}
      # With CI set, a test would fail instead of being skipped where it lacks a program of Linux.
      - run: env -u CI dotnet test -c Release --max-parallel-test-modules 1
        if: ${{ !cancelled() }}
  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: dotnet restore -p:AuditIsError=true
