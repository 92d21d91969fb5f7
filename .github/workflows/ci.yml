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
    container:
      # Debian 12 with rustup, a C compiler and git: what .ci/run asks for. It installs the rest itself, except for Python, Go and Java.
      image: rust:1.100-bookworm
      # The tests kill whole process groups. Without an init process, the orphans would stay as zombies.
      # `interleave test` needs SYS_PTRACE for pidfd_getfd, which Docker's default profile refuses without it.
      options: --init --cap-add SYS_PTRACE
    # The full tier also makes two release builds. Six hours is the most that GitHub allows.
    timeout-minutes: ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && 360 || 180 }}
    env:
      INTERLEAVE_TEST_TIER: ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && 'full' || 'fast' }}
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
      # The image brings the compiler only.
      - id: rust
        run: |
          rustup component add rustfmt clippy
          echo "version=$(rustc --version | cut -d ' ' -f 2)" >>"$GITHUB_OUTPUT"
      # Debian's Python, Java and Go are too old. Its Python 3.11 stays, for an old Django.
      - run: |
          apt-get update -qq && apt-get install -y -qq --no-install-recommends python3-venv maven
          python3 -m venv /opt/uv && /opt/uv/bin/pip install --quiet uv
          /opt/uv/bin/uv python install 3.15
          dirname "$(/opt/uv/bin/uv python find 3.15)" >>"$GITHUB_PATH"
      - uses: actions/setup-java@v5
        if: env.INTERLEAVE_TEST_TIER == 'full'
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-go@v7
        if: env.INTERLEAVE_TEST_TIER == 'full'
        with:
          go-version-file: crates/service-test/tests/full/brokers/go/go.mod
          cache: false
      - uses: actions/cache@v6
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
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: browser-tests
          path: |
            ~/.cache/interleave/ci-source/end2end/test-results
            ~/.cache/interleave/ci-source/end2end/playwright-report
          if-no-files-found: ignore

  # The other jobs pin Rust, but users build with the newest. New lints are no fault, so this job runs no linter.
  newest-rust:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    container:
      image: rust:bookworm
      options: --init --cap-add SYS_PTRACE
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
      - run: rustup target add wasm32-unknown-unknown
      - run: ./dev test
      - name: Check that the wasm was split
        run: ls target/site/pkg/*-later.wasm

  macos:
    runs-on: macos-15
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - run: |
          rustup toolchain install 1.100 --profile minimal --target wasm32-unknown-unknown
          rustup default 1.100
      - run: cargo test
      # The runner has Node and Chrome.
      - run: brew install postgresql@17
      - run: ./dev test
