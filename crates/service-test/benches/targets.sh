#!/usr/bin/env bash
# Measures `interleave test` beside its baselines. Run `./dev test services` once before.
#
#   crates/test-support/throwaway-postgres.sh crates/service-test/benches/targets.sh PROGRAM [TRIES] [--only NAME...]
#
# The names are bugs, frontrun, run, seeded, cache, outbox, workers, consumers, jvms, guard and busy.
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
venv=${XDG_CACHE_HOME:-$HOME/.cache}/interleave/services-python
"$venv/bin/pip" install --quiet --disable-pip-version-check --requirement "$here/requirements.txt"
export INTERLEAVE_BIN=${1:?the first argument is the path of interleave}
postgres=$("$here/../../test-support/throwaway-postgres.sh" --find)
PATH=$venv/bin:$PATH:$postgres PYTHONPATH=$here/../tests PYTHONDONTWRITEBYTECODE=1 exec python "$here/targets.py" "${@:2}"
