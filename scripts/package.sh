# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # `target`, `site` and `program` belong to ./dev.
# Sourced by ./dev: packages the self-contained program, and tests both ways to install it.

# The browser tests that an installed program must pass. Together they load the style and both wasm modules.
readonly INSTALL_TESTS=(alive.hydrated classic.hydrated lessons.hydrated home.ssr)
# Two buyers read the last unit before either writes, so an update is lost.
readonly SMOKE_SPEC='{"strategy": "unprotected", "pace": "instant", "workload": {"buyers": 2, "quantity": 1},
    "schedule": {"kind": "recorded", "choices": ["buyer-1/read#1", "buyer-2/read#1", "buyer-1/write#1", "buyer-2/write#1"]}}'
# How many seconds the archive's server may take to start.
readonly SMOKE_START_S_MAX=60

# Builds target/package/interleave-VERSION-PLATFORM.tar.gz and its checksum, tests it, and sets `archive` to its path.
package() {
    need_cargo
    need_wasm
    have curl || install_packages "the archive's test" curl
    need_kafka_compilers
    site=$target/package/site
    start_wasm wasm-release
    step "builder" cargo build --locked --bin site-builder
    step "page (wasm)" finish_wasm
    step "site" fill_site
    step "release program" env INTERLEAVE_EMBED_SITE="$site" \
        env -u OPENSSL_NO_VENDOR cargo build --release --locked -p server --features kafka
    step "archive" write_archive
    step "start the archive" smoke_test_archive
    note "$archive"
}

write_archive() {
    local version name folder
    version=$("$target/release/interleave" --version)
    name=interleave-${version##* }-$(rustc -vV | sed -n 's/^host: //p')
    folder=$target/package/$name
    archive=$folder.tar.gz
    rm -rf "$folder"
    mkdir -p "$folder/licenses"
    cp "$target/release/interleave" README.md LICENSE-APACHE LICENSE-MIT "$folder"
    cp -R app/lessons "$folder"
    cp public/fonts/*.LICENSE.txt "$folder/licenses"
    collect_crate_licenses "$folder/licenses"
    tar -czf "$archive" -C "$target/package" "$name"
    rm -rf "$folder"
    (cd "$target/package" && sha256 "$name.tar.gz" >"$name.tar.gz.sha256")
}

# Unpacks the archive outside the checkout and uses it as a user would. It needs only curl, so it runs on every platform.
smoke_test_archive() (
    scratch=$(mktemp -d)
    server=
    trap '[ -z "$server" ] || kill "$server" 2>/dev/null; rm -rf "$scratch"' EXIT
    tar -xzf "$archive" -C "$scratch" --strip-components 1
    cd "$scratch" || exit
    unset "${!INTERLEAVE_@}"

    echo "$SMOKE_SPEC" | ./interleave run --expect breaks:no-lost-update - || fail "the archive's program did not find the lost update"

    ./interleave serve --listen 127.0.0.1:0 --data data >serve.log 2>&1 &
    server=$!
    for _ in $(seq "$SMOKE_START_S_MAX"); do
        url=$(sed -n 's/^Interleave listens on //p' serve.log)
        [ -z "$url" ] || break
        sleep 1
    done
    [ -n "$url" ] || fail "the archive's server did not start: $(cat serve.log)"
    get() { curl --fail --silent --show-error --noproxy '*' --max-time 60 "$url$1"; }
    # The page names its wasm module, which must come from inside the program.
    wasm=$(get / | grep -o '/pkg/[A-Za-z0-9._-]*\.wasm' | sed -n 1p) || true
    [ -n "$wasm" ] || fail "the archive's home page names no wasm module"
    get "$wasm" >/dev/null || fail "the archive's server does not serve $wasm"
    kill "$server"
    wait "$server" || fail "the archive's server did not stop cleanly: $(cat serve.log)"
    server=
)

sha256() { if have sha256sum; then sha256sum "$@"; else shasum -a 256 "$@"; fi; }

# collect_crate_licenses FOLDER: lists the crates in the program and the page, and copies their licence texts.
collect_crate_licenses() {
    local tree=(cargo tree --locked --edges "normal,no-proc-macro" --prefix none --format '{p} {l}') name version file
    {
        "${tree[@]}" -p server --features kafka
        "${tree[@]}" -p app --features hydrate --target wasm32-unknown-unknown
    } | sed 's/ (\*)$//' | grep -vF ' (/' | sort -u >"$1/crates.txt"
    while read -r name version _; do
        for file in "${CARGO_HOME:-$HOME/.cargo}"/registry/src/*/"$name-${version#v}"/{LICEN[CS]E,COPYING,NOTICE}*; do
            [ -f "$file" ] || continue
            mkdir -p "$1/$name-${version#v}"
            cp "$file" "$1/$name-${version#v}"
        done
    done <"$1/crates.txt"
    # The C libraries in the client for Kafka.
    for file in "${CARGO_HOME:-$HOME/.cargo}"/registry/src/*/{rdkafka-sys-*/librdkafka/LICENSES.txt,openssl-src-*/openssl/LICENSE.txt}; do
        [ ! -f "$file" ] || cp "$file" "$1/$(basename "$(dirname "$file")").LICENSE.txt"
    done
}

test_install() {
    need_cargo
    step "packages" need_for_browser_tests
    step "node modules" need_node_modules end2end
    step "chromium" need_chromium
    attempt "archive" package_and_test
    attempt "cargo install" test_cargo_install
}

package_and_test() (
    trap stop_compilers EXIT
    package
    step "test the archive" test_archive
)

test_archive() (
    scratch=$(mktemp -d)
    trap 'rm -rf "$scratch"' EXIT
    (cd "$(dirname "$archive")" && sha256 -c "$archive.sha256")
    tar -xzf "$archive" -C "$scratch" --strip-components 1
    for file in LICENSE-APACHE LICENSE-MIT lessons/lost-update.toml licenses/crates.txt licenses/jetbrains-mono.LICENSE.txt; do
        [ -s "$scratch/$file" ] || fail "the archive lacks $file"
    done
    test_installed_program "$scratch/interleave"
)

# Installs from a new repository, which includes uncommitted changes and works for a shallow clone too. It has its own
# CARGO_TARGET_DIR, and runs outside the checkout, as it does for users.
test_cargo_install() (
    scratch=$(mktemp -d)
    trap 'rm -rf "$scratch"' EXIT
    git init --quiet "$scratch/source"
    copy=(git --git-dir "$scratch/source/.git" --work-tree "$PWD" -c user.name=test -c user.email=test@example.com)
    "${copy[@]}" add --all
    "${copy[@]}" commit --quiet --no-gpg-sign --message "Test installation"
    (cd "$scratch" && CARGO_TARGET_DIR=$scratch/target cargo install --locked --git "file://$scratch/source" --root "$scratch" server)
    rm -rf "$scratch/target" "$scratch/source"
    test_installed_program "$scratch/bin/interleave"
)

# test_installed_program PROGRAM: runs the browser tests. In CI, the target folder is out of reach meanwhile.
test_installed_program() (
    program=$1
    if [ "${CI:-}" = true ]; then
        hidden=$(mktemp -d "$target.hidden.XXXXXX")
        mv "$target" "$hidden/target"
        trap 'rm -rf "$target"; mv "$hidden/target" "$target" && rmdir "$hidden"' EXIT
    else
        note "$target stays in place for your launcher and your server; with CI=true, this test hides it"
    fi
    unset INTERLEAVE_SITE
    (cd "$(dirname "$program")" && "$program" doctor --listen 127.0.0.1:0 --data data --playlist sample)
    run_browser_tests "${INSTALL_TESTS[@]}"
)
