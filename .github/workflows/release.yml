name: release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  package:
    strategy:
      matrix:
        include:
          # A program needs a glibc as new as the one it was built with. This image has 2.35, a C compiler, git and curl.
          - { os: ubuntu-24.04, container: 'buildpack-deps:jammy' }
          - { os: ubuntu-24.04-arm, container: 'buildpack-deps:jammy' }
          - { os: macos-15 }
          - { os: macos-15-intel }
    runs-on: ${{ matrix.os }}
    container: ${{ matrix.container }}
    timeout-minutes: 120
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
      - name: Install rustup in the container
        if: matrix.container
        run: |
          curl --proto '=https' --tlsv1.2 --fail --silent --show-error https://sh.rustup.rs |
            sh -s -- -y --default-toolchain none --no-modify-path
          echo "$HOME/.cargo/bin" >>"$GITHUB_PATH"
      - run: |
          rustup toolchain install 1.100 --profile minimal --target wasm32-unknown-unknown
          rustup default 1.100
      - name: Build the archive, then run a spec and the server from it
        run: ./dev package
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.os }}
          path: target/package/*.tar.gz*
          if-no-files-found: error

  publish:
    needs: package
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - name: Publish the archives, as a pre-release if the tag has a hyphen
        run: |
          flags=(--verify-tag --generate-notes)
          [[ $GITHUB_REF_NAME != *-* ]] || flags+=(--prerelease)
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" "${flags[@]}" ./*.tar.gz*
        env:
          GH_TOKEN: ${{ github.token }}

  # The image gets the program of the archive, so nothing is compiled twice.
  image:
    needs: package
    strategy:
      matrix:
        include:
          - { os: ubuntu-24.04, arch: amd64 }
          - { os: ubuntu-24.04-arm, arch: arm64 }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          name: ${{ matrix.os }}
          path: target/package
      - name: Build the image
        run: |
          mkdir "$RUNNER_TEMP/program"
          tar -xzf target/package/*.tar.gz -C "$RUNNER_TEMP/program" --strip-components 1
          docker build --build-context "program=$RUNNER_TEMP/program" --tag interleave \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
      - name: Ship an order twice and grade an exercise in it
        run: |
          docker compose up --no-build --wait
          scripts/smoke-container.sh "$(docker compose logs interleave | grep -o 'http://.*home')"
          docker compose down
      - name: Push it
        run: |
          echo "$TOKEN" | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          image=ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}-$ARCH
          docker tag interleave "$image"
          docker push "$image"
        env:
          ARCH: ${{ matrix.arch }}
          TOKEN: ${{ github.token }}

  publish-image:
    needs: [image, publish]
    runs-on: ubuntu-24.04
    permissions:
      packages: write
    steps:
      - name: Join both architectures under the version, and under latest unless it is a pre-release
        run: |
          echo "$TOKEN" | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          image=ghcr.io/${GITHUB_REPOSITORY,,}
          version=${GITHUB_REF_NAME#v}
          tags=(--tag "$image:$version")
          [[ $version == *-* ]] || tags+=(--tag "$image:latest")
          docker buildx imagetools create "${tags[@]}" "$image:$version-amd64" "$image:$version-arm64"
        env:
          TOKEN: ${{ github.token }}
