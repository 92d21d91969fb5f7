#!/usr/bin/env bash
# Measures `interleave test` on the example shop, beside its baselines. Run `./dev test services` once before.
#
#   server/engine/throwaway-postgres.sh server/service/benches/targets.sh PROGRAM [TRIES]
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
venv=${XDG_CACHE_HOME:-$HOME/.cache}/interleave/services-python
"$venv/bin/pip" install --quiet --disable-pip-version-check --requirement "$here/requirements.txt"
PATH=$venv/bin:$PATH PYTHONDONTWRITEBYTECODE=1 exec python "$here/targets.py" "$@"
