#!/bin/sh
# Runs a command with enough open files for parallel tests. Cargo starts every test through it (.cargo/config.toml).
# shellcheck disable=SC3045 # dash, bash and BusyBox all have these options of ulimit.

# macOS allows 256 by default, and refuses more than this number.
wanted=10240

hard=$(ulimit -Hn)
soft=$(ulimit -Sn)
if [ "$hard" != unlimited ] && [ "$hard" -lt "$wanted" ]; then wanted=$hard; fi
if [ "$soft" != unlimited ] && [ "$soft" -lt "$wanted" ]; then ulimit -Sn "$wanted"; fi
exec "$@"
