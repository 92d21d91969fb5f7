# shellcheck shell=bash
# shellcheck disable=SC2154 # `program` belongs to ./dev.
# Sourced by ./dev: runs examples/playwright, and gets the proxies for the tests of examples/proxy.

# Runs a copy outside the checkout, as a user would, and checks that its types match the OpenAPI document.
run_playwright_example() (
    need_node_modules examples/playwright
    use_chromium
    scratch=$(mktemp -d)
    trap 'rm -rf "$scratch"' EXIT
    cp -R examples/playwright "$scratch"
    cd "$scratch/playwright" || exit
    export INTERLEAVE_BIN=$program
    recording_failures npx playwright test --workers 2 --timeout 180000 &&
        recording_failures npx playwright test --config types.config.ts
)

# Unpacks the packages into the cache, because installing them would start two web servers on port 80.
need_proxies() {
    local name
    need_openssl
    for name in caddy nginx; do
        have "$name" || unpack_package "the tests of examples/proxy" "$name"
    done
}
