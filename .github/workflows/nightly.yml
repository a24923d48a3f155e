# Runs the full form of each suite of .ci/suites.toml as a job of its own, so that one failure hides no other and the real brokers get an idle
# machine. All jobs get the program from the job `build`. The job `explore` tries new seeds, and keeps what it finds as an artifact.
name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
env:
  ODRADEK: ${{ github.workspace }}/target/release/odradek
jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    outputs:
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@v6
      - id: list
        run: echo "suites=$(.ci/suites --matrix)" >>"$GITHUB_OUTPUT"
      - run: cargo build --release --locked
      - uses: actions/upload-artifact@v7
        with:
          name: odradek
          path: target/release/odradek

  nightly:
    needs: build
    name: ${{ matrix.suites }}
    strategy:
      fail-fast: false
      matrix:
        suites: ${{ fromJSON(needs.build.outputs.suites) }}
    runs-on: ubuntu-latest
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # some suites read the files of earlier releases
      - uses: actions/download-artifact@v8
        with:
          name: odradek
          path: target/release
      - uses: mamba-org/setup-micromamba@v2
      # Ubuntu forbids the user namespaces in which the real brokers get their networks.
      - run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: chmod +x "$ODRADEK" && xargs .ci/nightly <<<"$SUITES"
        env:
          SUITES: ${{ matrix.suites }}

  explore:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v6
      - uses: actions/download-artifact@v8
        with:
          name: odradek
          path: target/release
      - uses: mamba-org/setup-micromamba@v2
      - run: chmod +x "$ODRADEK" && .ci/explore
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: findings
          path: runs/explore
          if-no-files-found: ignore
