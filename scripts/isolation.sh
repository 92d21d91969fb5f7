# shellcheck shell=bash
# Sourced by ./dev: keeps the user's settings from the tests, and lets CI notice a test that uses the default data folder.

# In CI, an empty folder that stands in for the user's ~/.local/share.
decoy_data_home=

isolate_tests() {
    unset INTERLEAVE_{DATA,ENGINE,EXERCISES,HOST,LISTEN,PLAYLIST,SHARE,SITE}
    # On a user's machine, tools such as version managers need the real folder.
    [ "${CI:-}" = true ] || return 0
    decoy_data_home=$(mktemp -d)
    export XDG_DATA_HOME=$decoy_data_home
}

check_default_data_folder() {
    [ ! -e "$decoy_data_home/interleave" ] ||
        fail "a test has used the default data folder. Start the program with test_support::program, or pass --data"
}

attempt_isolation_check() { [ -z "$decoy_data_home" ] || attempt "default data folder" check_default_data_folder; }

remove_decoy() { [ -z "$decoy_data_home" ] || rm -rf "$decoy_data_home"; }
