# shellcheck shell=bash
# Sourced by .ci/run: keeps what was compiled between runs, so that cargo compiles only the crates that have changed.

# Old versions of dependencies pile up. A target folder that is larger than this is emptied.
readonly CACHE_KB_MAX=$((12 * 1024 * 1024))

# Moves this run into the cache, unless the cache cannot be written or another run is using it.
use_build_cache() {
    local cache=${XDG_CACHE_HOME:-$HOME/.cache}/interleave
    local target=$cache/ci-target source=$cache/ci-source
    mkdir -p "$target" 2>/dev/null && [ -w "$target" ] || return 0
    exec 7>"$target.lock"
    flock --nonblock 7 || return 0
    if [ "$(du -sk "$target" | cut -f1)" -gt "$CACHE_KB_MAX" ]; then rm -rf "$target"; fi
    export CARGO_TARGET_DIR=$target
    copy_changed_files "$source"
    echo "Testing a copy of this checkout in $source"
    cd "$source" || exit
}

# copy_changed_files FOLDER: makes the folder equal to this checkout, without the files that git ignores.
#
# Cargo decides by file times what to compile again, and in a fresh clone every file is new. Git writes only the files
# whose content differs, so the others keep their times.
copy_changed_files() {
    local copy=$1 tree
    git init --quiet "$copy"
    tree=$(store_checkout_in "$copy/.git")
    git -C "$copy" update-index -q --refresh
    git -C "$copy" read-tree --reset -u "$tree"
    git -C "$copy" clean --quiet --force -d -x
}

# store_checkout_in REPOSITORY: stores the files, with changes that are not committed, and prints the id of their tree.
store_checkout_in() (
    export GIT_DIR=$1 GIT_WORK_TREE=$PWD GIT_INDEX_FILE=$1/checkout-index
    rm -f "$GIT_INDEX_FILE"
    git add --all && git write-tree
)
