# Builds with all checks, and runs the tests that need no root. Started by hand, it also runs those that do.
name: verify

on:
  workflow_dispatch:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: verify-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  no-root:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
          cache: maven
      - run: test-cluster/verify --no-root
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-reports
          path: "**/target/surefire-reports"

  root:
    if: github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      # The scripts take their programs from Debian's packages.
      - run: >-
          docker run --rm --init --privileged --volume "$PWD:/meshd" --workdir /meshd debian:13
          sh -c 'chown -R root: . && test-cluster/verify'
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: root-test-reports
          path: |
            **/target/surefire-reports
            test-cluster/target/logs
