#!/usr/bin/env bash
# The RUSTC_WRAPPER of `./dev test`: compiles the engine's test programs without optimisation.
#
# A cargo profile sets one level for all targets of a package. The program needs an optimised engine, but optimising its
# tests would take longer than running them. OUTER_RUSTC_WRAPPER is your own wrapper, if you have one.
set -euo pipefail

if [ "${CARGO_PKG_NAME:-}" = engine ] && [[ " $* " == *" --test "* ]]; then set -- "$@" -Copt-level=0; fi
exec ${OUTER_RUSTC_WRAPPER:+"$OUTER_RUSTC_WRAPPER"} "$@"
