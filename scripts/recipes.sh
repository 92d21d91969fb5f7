# shellcheck shell=bash
# Sourced by ./dev: checks and tests the recipes' handlers, those in Java and Go only in the full tier. The product needs none of this.

readonly RECIPES=app/recipes
readonly RECIPES_PYTHON=$TOOLS/recipes-python

# A virtual environment with the pinned packages. It is made anew when they change.
need_recipes_python() {
    local mark=$RECIPES_PYTHON/installed-for
    if cmp -s "$RECIPES/requirements.txt" "$mark" && "$RECIPES_PYTHON/bin/python" -c 'import psycopg' 2>/dev/null; then
        return
    fi
    python3 -c 'import ensurepip' 2>/dev/null || install_packages "testing the recipes" python3 python3-venv
    python3 -c 'import sys; sys.exit(sys.version_info < (3, 11))' || fail "the recipes' tests need Python 3.11 or newer"
    say "installing psycopg and mypy into $RECIPES_PYTHON"
    python3 -m venv --clear "$RECIPES_PYTHON"
    "$RECIPES_PYTHON/bin/pip" install --quiet --disable-pip-version-check --requirement "$RECIPES/requirements.txt"
    cp "$RECIPES/requirements.txt" "$mark"
}

run_recipes_maven() { mvn --batch-mode --file "$RECIPES/pom.xml" "$@"; }

need_for_recipes() {
    need_node_modules "$RECIPES"
    need_recipes_python
    is_full_tier || return 0
    need_go
    need_java
    run_recipes_maven --quiet dependency:build-classpath
}

check_recipe_types() {
    local handler
    "$RECIPES/node_modules/.bin/tsc" --project "$RECIPES"
    # One at a time, because all have the same module name.
    for handler in "$RECIPES"/*/handler.py; do
        "$RECIPES_PYTHON/bin/mypy" --strict --no-error-summary --cache-dir "$RECIPES_PYTHON/mypy-cache" "$handler"
    done
}

lint_java_recipes() {
    javac --release 17 -Xlint:all,-classfile -Werror -cp "$(cat "$RECIPES/target/classpath")" -d "$RECIPES/target/classes" \
        "$RECIPES"/*.java "$RECIPES"/*/*.java
    # With --quiet, Maven would count the violations without naming them.
    run_recipes_maven --no-transfer-progress checkstyle:check
}

lint_go_recipes() (
    cd "$RECIPES" || exit
    unformatted=$(gofmt -l ./*/*.go)
    [ -z "$unformatted" ] || fail "gofmt would change these files in $RECIPES: $unformatted"
    go vet ./...
    go tool staticcheck ./...
)

run_recipe_tests() (
    keep_in_memory
    export PYTHONDONTWRITEBYTECODE=1
    recording_failures crates/test-support/throwaway-postgres.sh "$RECIPES_PYTHON/bin/python" "$RECIPES/tests/test_recipes.py"
)

check_recipes() {
    attempt "recipe packages" need_for_recipes
    after "recipe packages" attempt "recipe types" check_recipe_types
    is_full_tier || return 0
    after "recipe packages" attempt "java linters" lint_java_recipes
    after "recipe packages" attempt "go linters" lint_go_recipes
}

test_recipes() {
    step "packages" need_postgres
    step "node" need_node
    check_recipes
    after "recipe packages" attempt "recipe tests" run_recipe_tests
}
