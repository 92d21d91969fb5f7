name: ci

on:
  push:
    branches: [main]
  pull_request:

# A newer push makes the older one's result uninteresting.
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    # Debian 12 with rustup, a C compiler and git: what .ci/run asks for. It installs the rest itself.
    container: rust:1-bookworm
    timeout-minutes: 90
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v4
      # The image brings the compiler only.
      - run: rustup component add rustfmt clippy
      - uses: actions/cache@v4
        with:
          path: |
            /usr/local/cargo/registry
            ~/.cache/interleave
            target
          key: ${{ runner.os }}-${{ hashFiles('Cargo.lock') }}-${{ github.sha }}
          restore-keys: ${{ runner.os }}-${{ hashFiles('Cargo.lock') }}-
      - run: bash .ci/run
      # Apart from the tests: it needs GitHub, and a new advisory is no fault of the change under test.
      - name: advisories
        if: success() || failure()
        run: ./dev advisories
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: browser-tests
          path: |
            end2end/test-results
            end2end/playwright-report
          if-no-files-found: ignore
