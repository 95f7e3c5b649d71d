# The tests that need a Docker engine or a Kubernetes.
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
