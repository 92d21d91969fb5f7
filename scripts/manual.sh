# shellcheck shell=bash
# Sourced by ./dev: tests the links of the documents, the commands of the README, and ./dev itself.

# run_manual_tests FILE: they need only Python's standard library.
run_manual_tests() {
    have python3 || install_packages "testing the documents" python3
    recording_failures python3 -B -m unittest discover --start-directory scripts/tests --pattern "$1"
}

check_links() { run_manual_tests test_links.py; }

test_dev_script() {
    run_manual_tests test_dev.py
    run_manual_tests test_setup.py
    run_manual_tests test_ci_cache.py
}

# The program and the site must have been built.
run_readme_tests() (
    # shellcheck disable=SC2154 # ./dev sets `program` and `site`.
    export INTERLEAVE_BIN=$program INTERLEAVE_TEST_SITE=$site
    run_manual_tests test_readme.py
)

test_readme() {
    step "packages" need_postgres
    step "node" need_node
    need_cargo
    attempt "build" build_for_tests
    after "build" attempt "readme" run_readme_tests
}
