# Runs each step of .ci/nightly as a job of its own, so that one failure hides no other and the real brokers get an idle machine.
# The job `explore` tries new seeds, and keeps what it finds as an artifact.
name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  steps:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v6
      - id: list
        run: echo "names=$(bash .ci/nightly --list | jq -cRn '[inputs]')" >>"$GITHUB_OUTPUT"

  nightly:
    needs: steps
    name: ${{ matrix.step }}
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.steps.outputs.names) }}
    runs-on: ubuntu-latest
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # cargo cannot install from a shallow clone
      # Ubuntu forbids the user namespaces in which the real brokers get their networks.
      - run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: bash .ci/nightly "$STEP"
        env:
          STEP: ${{ matrix.step }}

  explore:
    runs-on: ubuntu-latest
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v6
      - run: bash .ci/explore
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: findings
          path: runs/explore
          if-no-files-found: ignore
