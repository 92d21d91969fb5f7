# shellcheck shell=bash
# Sourced by ./dev: checks and tests the recipes' handlers, those in Java and Go only in the full tier. The product needs none of this.

readonly RECIPES=app/recipes
readonly RECIPES_PYTHON=$TOOLS/recipes-python

run_recipes_maven() { mvn --batch-mode --file "$RECIPES/pom.xml" "$@"; }

need_for_recipes() {
    need_node_modules "$RECIPES"
    need_requirements "$RECIPES_PYTHON" "$RECIPES/requirements.txt"
    is_full_tier || return 0
    need_go
    need_java_25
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
    javac --release 25 -Xlint:all,-classfile -Werror -cp "$(cat "$RECIPES/target/classpath")" -d "$RECIPES/target/classes" \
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
