# shellcheck shell=bash
# Sourced by ./dev: installs releases of real applications, and tests that their published races and fixes get the right verdicts.

readonly CORPUS=$SERVICES/corpus
readonly OSCARS=(4.1 4.2)

need_corpus_for_node() {
    local lock
    # Their install scripts build optional native code, or report the installation.
    for lock in "$CORPUS"/*/*/package-lock.json; do npm_config_ignore_scripts=true need_node_modules "${lock%/*}"; done
}

need_oscar() {
    local release python=$CORPUS/oscar/dist
    need_requirements "$python" "$CORPUS/oscar/requirements.txt"
    for release in "${OSCARS[@]}"; do
        [ -d "$python/$release" ] || "$python/bin/pip" install --quiet --disable-pip-version-check --no-deps \
            --target "$python/$release" "django-oscar==$release"
    done
}

need_casbin() (
    have go || install_packages "the corpus" golang-go
    cd "$CORPUS/casbin" || exit
    for module in [0-9]*.mod; do go build -buildvcs=false -modfile "$module" -o "dist/${module%.mod}" .; done
)

# One test at a time, since each application keeps the cores busy.
run_corpus_tests() {
    # shellcheck disable=SC2154 # ./dev sets `program`.
    INTERLEAVE_BIN=$program PYTHONPATH=$PWD/$SERVICES PYTHONDONTWRITEBYTECODE=1 \
        recording_failures crates/test-support/throwaway-postgres.sh \
        "$SERVICES_PYTHON/bin/python" -m unittest discover --start-directory "$CORPUS"
}

# The program must have been built, and `need_for_services` must have run.
check_corpus() {
    attempt "corpus: node packages" need_corpus_for_node
    attempt "corpus: python packages" need_oscar
    attempt "corpus: go packages" need_casbin
    after "service packages" after "program" attempt "corpus" run_corpus_tests
}

test_corpus() {
    need_cargo
    step "packages" need_postgres
    step "node" need_node
    attempt "service packages" need_for_services
    attempt "program" compile_host
    check_corpus
}
