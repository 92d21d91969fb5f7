# shellcheck shell=bash
# Sourced by .ci/run: keeps compiled dependencies between runs, in a target folder outside the checkout.

# Old versions of dependencies pile up. A cache that is larger than this is emptied.
readonly CACHE_KB_MAX=$((12 * 1024 * 1024))

# Sets CARGO_TARGET_DIR to the cache, unless the cache cannot be written or another run is using it.
use_build_cache() {
    local cache=${XDG_CACHE_HOME:-$HOME/.cache}/interleave/ci-target
    mkdir -p "$cache" 2>/dev/null && [ -w "$cache" ] || return 0
    exec 7>"$cache.lock"
    flock --nonblock 7 || return 0
    if [ "$(du -sk "$cache" | cut -f1)" -gt "$CACHE_KB_MAX" ]; then rm -rf "$cache"; fi
    export CARGO_TARGET_DIR=$cache
    remove_own_build_output
}

# Cargo decides by file times what to compile again, and these mean nothing between two checkouts. So our own crates
# and the site are always built anew.
remove_own_build_output() {
    local profile
    for profile in dev serve release; do
        cargo clean --quiet --workspace --profile "$profile"
    done
    for profile in wasm-dev wasm-release; do
        cargo clean --quiet --workspace --target-dir "$CARGO_TARGET_DIR/wasm" --target wasm32-unknown-unknown --profile "$profile"
    done
    rm -rf "$CARGO_TARGET_DIR/site"
}
