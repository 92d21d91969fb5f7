# shellcheck shell=bash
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

# install_launcher [FOLDER]
install_launcher() {
    local folder=${1:-$HOME/.local/bin} launcher
    [ "$#" -le 1 ] || fail "too many arguments; use ./dev install [FOLDER]"
    case "$folder" in
    -*) fail "there is no flag $folder; use ./dev install [FOLDER]" ;;
    /*) ;;
    *) folder=$STARTED_IN/$folder ;;
    esac
    launcher=${folder%/}/interleave
    check_launcher_path "$launcher"
    build "$PROFILE" "$PAGE_PROFILE"
    # Once more, because a build takes minutes.
    check_launcher_path "$launcher"
    # shellcheck disable=SC2154 # ./dev sets `program`.
    write_launcher "$launcher" "$program"
    say "$launcher starts $program"
    explain_path "$launcher"
}
