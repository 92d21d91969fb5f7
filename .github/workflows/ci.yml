name: ci

on:
  push:
    branches: [main]
  pull_request:
  # The full tier runs every night, and on request.
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

# A newer push makes the older one's result uninteresting.
concurrency:
  group: ci-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    # Debian 12 with rustup, a C compiler and git: what .ci/run asks for. It installs the rest itself.
    container: rust:1-bookworm
    timeout-minutes: 180
    env:
      INTERLEAVE_TEST_TIER: ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && 'full' || 'fast' }}
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v4
      # The image brings the compiler only.
      - id: rust
        run: |
          rustup component add rustfmt clippy
          echo "version=$(rustc --version | cut -d ' ' -f 2)" >>"$GITHUB_OUTPUT"
      - uses: actions/cache@v4
        with:
          path: |
            /usr/local/cargo/registry
            ~/.cache/interleave
          key: ${{ runner.os }}-${{ env.INTERLEAVE_TEST_TIER }}-${{ steps.rust.outputs.version }}-${{ hashFiles('Cargo.lock', 'Cargo.toml') }}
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
