# shellcheck shell=bash
# shellcheck disable=SC2154 # ./dev sets `target`, `site` and `program`.
# Sourced by ./dev: puts `interleave` on the path, as a script that starts this clone's program.
#
# The program stays in the target folder, because it finds the page's files there. A link would not do on macOS, where a
# program sees the link's path as its own.

# The second line of every launcher. A file without it is not ours.
readonly LAUNCHER_MARK='# Written by ./dev install of Interleave. Delete this file to uninstall.'

# shell_quoted TEXT: the text as one word of sh.
shell_quoted() { printf "'%s'" "$(printf '%s' "$1" | sed "s/'/'\\\\''/g")"; }

is_launcher() { [ -f "$1" ] && ! [ -L "$1" ] && [ "$(head -c 200 "$1" | tr -d '\0' | sed -n 2p)" = "$LAUNCHER_MARK" ]; }

# check_launcher_path FILE: fails unless we may write a launcher there.
check_launcher_path() {
    local folder=${1%/*}
    if ! mkdir -p "$folder" 2>/dev/null || ! [ -w "$folder" ]; then
        fail "$folder is no folder that you can write to; name another one: ./dev install FOLDER"
    fi
    if is_launcher "$1"; then return; fi
    if [ -e "$1" ] || [ -L "$1" ]; then
        fail "$1 exists, and ./dev install did not write it; remove it, or name another folder: ./dev install FOLDER"
    fi
}

# write_launcher FILE PROGRAM
write_launcher() {
    cat >"$1" <<LAUNCHER
#!/bin/sh
$LAUNCHER_MARK
program=$(shell_quoted "$2")
if ! [ -x "\$program" ]; then
    printf 'interleave: %s is gone; run ./dev install in your clone again.\\n' "\$program" >&2
    exit 127
fi
exec "\$program" "\$@"
LAUNCHER
    chmod +x "$1"
}

# explain_path FILE: says so if the command `interleave` does not lead to that file.
explain_path() {
    local found
    found=$(command -v interleave) || found=
    if [ "$found" -ef "$1" ]; then return; fi
    if [ -n "$found" ]; then
        note "Your PATH leads to another interleave, $found. To use this one, run this or add it to your shell's profile:"
    else
        note "${1%/*} is not on your PATH. Run this, or add it to your shell's profile:"
    fi
    note "export PATH=$(shell_quoted "${1%/*}"):\"\$PATH\""
}

# Sets `program` to an optimised one. It contains the page and has a folder of its own, so later builds do not change it.
build_optimized() {
    step "optimised program" env INTERLEAVE_EMBED_SITE="$site" cargo build --profile serve --bin interleave
    program=$target/optimized/interleave
    mkdir -p "${program%/*}"
    cp "$target/serve/interleave" "$program.new"
    mv "$program.new" "$program"
}

# install_launcher [--optimized] [FOLDER]
install_launcher() {
    local is_optimized=false argument
    for argument in "$@"; do
        shift
        case "$argument" in
        --optimized) is_optimized=true ;;
        *) set -- "$@" "$argument" ;;
        esac
    done
    local folder=${1:-$HOME/.local/bin} launcher
    [ "$#" -le 1 ] || fail "too many arguments; use ./dev install [--optimized] [FOLDER]"
    case "$folder" in
    -*) fail "there is no flag $folder; use ./dev install [--optimized] [FOLDER]" ;;
    /*) ;;
    *) folder=$STARTED_IN/$folder ;;
    esac
    launcher=${folder%/}/interleave
    check_launcher_path "$launcher"
    build
    if "$is_optimized"; then build_optimized; fi
    # Once more, because a build takes minutes.
    check_launcher_path "$launcher"
    write_launcher "$launcher" "$program"
    say "$launcher starts $program"
    "$is_optimized" || note "If you use test or check daily, ./dev install --optimized builds a faster program."
    explain_path "$launcher"
}
