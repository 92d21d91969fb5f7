# Publishes the static site. In the repository's settings, the source of Pages must be "GitHub Actions".
name: pages

on:
  push:
    branches: [main]
  workflow_dispatch:

# A deployment that has begun is not cancelled.
concurrency:
  group: pages

permissions:
  contents: read

jobs:
  export:
    # A push to a repository without Pages, such as a fork, publishes nothing.
    if: github.event.repository.has_pages || github.event_name == 'workflow_dispatch'
    # This image has PostgreSQL's programs.
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@v7
      - id: pages
        uses: actions/configure-pages@v6
      - run: |
          rustup toolchain install 1.100 --profile minimal --target wasm32-unknown-unknown
          rustup default 1.100
      - run: ./dev package
      - name: Record the runs and write the site
        run: >-
          target/release/interleave export target/pages --origin "$ORIGIN" --base-path "$BASE_PATH"
          --repository "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" --engine postgres=temporary
        env:
          ORIGIN: ${{ steps.pages.outputs.origin }}
          BASE_PATH: ${{ steps.pages.outputs.base_path }}
      - uses: actions/upload-pages-artifact@v5
        with:
          path: target/pages

  deploy:
    needs: export
    runs-on: ubuntu-24.04
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
