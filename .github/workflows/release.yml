# Builds the packages of a tag, with their checksums and SBOM. A maintainer publishes them.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  package:
    strategy:
      matrix:
        include:
          - {arch: amd64, runner: ubuntu-24.04}
          - {arch: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # The package bundles this JDK's runtime. Temurin's also runs on older distributions than the runner's.
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
          check-latest: true
      - run: daemon/package/release
      - run: daemon/package/collect-licenses daemon/package/target/release
      - uses: actions/upload-artifact@v7
        with:
          name: meshd-${{ matrix.arch }}
          if-no-files-found: error
          path: |
            daemon/package/target/release/mesh*
            daemon/package/target/release/SHA256SUMS
            daemon/package/target/release/sbom.cdx.json
