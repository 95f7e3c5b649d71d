name: release
on:
  push:
    tags: ['v[0-9]*']
permissions:
  contents: write
jobs:
  release:
    # Native programs are linked against the glibc of this image. A newer one may raise the version that they need.
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - name: The tag names the version
        run: |
          version=$(dotnet msbuild harness/Library -getProperty:Version)
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::the tag is $GITHUB_REF_NAME, but Directory.Build.props says $version"
            exit 1
          fi
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq clang gcc-aarch64-linux-gnu
      - run: ./pack.sh --archives linux-x64 linux-arm64 any
      - name: The archive makes a valid run
        working-directory: ${{ runner.temp }}
        run: |
          tar xf "$GITHUB_WORKSPACE/artifacts/packages/testbed-linux-x64.tar.gz"
          ./harness run --kill 1 --rate 500 --duration 10s --max-lag 5s
      - name: Attach packages and archives
        working-directory: artifacts/packages
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          sha256sum -- *.nupkg *.tar.gz >SHA256SUMS
          if gh release view "$GITHUB_REF_NAME" >/dev/null 2>&1; then
            gh release upload "$GITHUB_REF_NAME" ./* --clobber
          else
            gh release create "$GITHUB_REF_NAME" ./* --verify-tag \
              --notes "See the [changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md)."
          fi
