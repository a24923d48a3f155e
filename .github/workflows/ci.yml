name: ci
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  ci:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      - uses: actions/cache@v5
        with:
          path: |
            ~/.cargo/registry
            target
          key: ${{ runner.os }}-${{ hashFiles('Cargo.lock') }}
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - run: rustup update stable
      - run: bash .ci/run

  optimised:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
      - uses: actions/cache@v5
        with:
          path: |
            ~/.cargo/registry
            target
          key: ${{ runner.os }}-optimised-${{ hashFiles('Cargo.lock') }}
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - run: rustup update stable
      - run: .ci/optimised

  action:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - uses: ./
        with:
          scenarios: scenarios/mail.toml
          seeds: 0..15
