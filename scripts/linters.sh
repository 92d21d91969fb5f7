# shellcheck shell=bash
# Sourced by ./dev: installs cargo-deny, and lints shell, TypeScript, JavaScript and Python files.

# The version that is built from source. Prebuilt ones may be older, down to the minimum.
readonly CARGO_DENY_VERSION=0.20.2
readonly CARGO_DENY_VERSION_MIN=0.19.0
readonly TOOLS=${XDG_CACHE_HOME:-$HOME/.cache}/interleave
# The files that are older than the linters. It is a list because a shallow clone has no history to ask.
readonly UNLINTED=.ci/unlinted.txt

# install_from_conda_forge FOLDER PACKAGE: fails if micromamba or the package is not available.
install_from_conda_forge() {
    have micromamba || return 1
    say "installing $2 from conda-forge"
    micromamba create --yes --quiet --prefix "$1" --override-channels --channel conda-forge "$2" >/dev/null
}

# Sets `cargo_deny` to this program if it runs and is recent enough.
use_cargo_deny() {
    local version
    version=$("$1" --version 2>/dev/null) || return 1
    printf '%s\n' "$CARGO_DENY_VERSION_MIN" "${version##* }" | sort -c -t . -k 1,1n -k 2,2n -k 3,3n 2>/dev/null || return 1
    # shellcheck disable=SC2034 # ./dev reads it.
    cargo_deny=$1
}

# Prefers an installed cargo-deny, then conda-forge's build. Building it from source takes minutes.
need_cargo_deny() {
    local built=$TOOLS/cargo-deny-$CARGO_DENY_VERSION prebuilt=$TOOLS/cargo-deny-conda-forge program
    for program in cargo-deny "$built/bin/cargo-deny" "$prebuilt/bin/cargo-deny"; do
        if use_cargo_deny "$program"; then return; fi
    done
    if install_from_conda_forge "$prebuilt" "cargo-deny>=$CARGO_DENY_VERSION_MIN" &&
        use_cargo_deny "$prebuilt/bin/cargo-deny"; then
        return
    fi
    say "building cargo-deny $CARGO_DENY_VERSION, once"
    # Unoptimised, and in a target folder of its own, because it shares no crate with ours.
    env -u RUSTFLAGS CARGO_PROFILE_DEV_DEBUG=0 CARGO_TARGET_DIR="$built/target" cargo install cargo-deny \
        --version "$CARGO_DENY_VERSION" --locked --debug --quiet --root "$built"
    rm -rf "$built/target"
    use_cargo_deny "$built/bin/cargo-deny" || fail "$built/bin/cargo-deny does not run"
}

# find_files_to_lint PATTERN...: sets `files` to the matching files, committed or not, that are not in $UNLINTED.
find_files_to_lint() {
    local listed file
    listed=$(git -c safe.directory="$PWD" -c core.quotePath=false ls-files --cached --others --exclude-standard -- "$@") ||
        fail "the linters need git to list the files of this clone"
    files=()
    while IFS= read -r file; do
        if [ -f "$file" ] && ! grep -qxF -- "$file" "$UNLINTED"; then files+=("$file"); fi
    done <<<"$listed"
    note "files to lint: ${#files[@]}"
}

lint_shell() {
    local files
    find_files_to_lint '*.sh' dev .ci/run
    [ "${#files[@]}" -gt 0 ] || return 0
    have shellcheck || install_packages "linting shell scripts" shellcheck
    shellcheck --external-sources "${files[@]}"
}

lint_typescript() { run_oxlint '*.ts' '*.mts' '*.cts'; }

lint_javascript() { run_oxlint '*.js' '*.mjs' '*.cjs'; }

# run_oxlint PATTERN...
run_oxlint() {
    local files
    find_files_to_lint "$@"
    [ "${#files[@]}" -gt 0 ] || return 0
    end2end/node_modules/.bin/oxlint --config end2end/oxlint.json --deny-warnings "${files[@]}"
}

lint_python() {
    local files ruff=ruff
    find_files_to_lint '*.py'
    [ "${#files[@]}" -gt 0 ] || return 0
    if ! have ruff; then
        ruff=$TOOLS/ruff/bin/ruff
        [ -x "$ruff" ] || install_from_conda_forge "$TOOLS/ruff" ruff || install_ruff_from_pypi
    fi
    # ANN requires type annotations.
    "$ruff" check --no-cache --target-version py315 --extend-select ANN,B,I,UP "${files[@]}"
}

install_ruff_from_pypi() {
    python3 -c 'import ensurepip' 2>/dev/null || install_packages "linting Python" python3-venv
    python3 -m venv --clear "$TOOLS/ruff"
    "$TOOLS/ruff/bin/pip" install --quiet ruff
}
