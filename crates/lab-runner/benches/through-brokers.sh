#!/usr/bin/env bash
# How many messages a second go through the lab's brokers, everything recorded, and through NATS with a bare client.
#
#   crates/lab-runner/benches/through-brokers.sh [ROUNDS] [MESSAGES] [PARTITIONS] [TOGETHER]     needs nats-server
#
# Each partition has a consumer, who takes up to TOGETHER messages at once.
#
# Only the ratio means anything: both sides share the machine and whatever else it does.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."

readonly ROUNDS=${1:-3} MESSAGES=${2:-50000} PARTITIONS=${3:-2} TOGETHER=${4:-200}

if [ -z "${INTERLEAVE_TEST_NATS:-}" ]; then
    cargo bench --quiet -p lab-runner --bench broker --no-run
    exec crates/test-support/throwaway-nats.sh "$0" "$ROUNDS" "$MESSAGES" "$PARTITIONS" "$TOGETHER"
fi
run() { cargo bench --quiet -p lab-runner --bench broker -- "$@"; }

echo "round  embedded      nats  bare nats  ratio"
for round in $(seq "$ROUNDS"); do
    embedded=$(run sqlite embedded "$MESSAGES" "$PARTITIONS" "$TOGETHER")
    nats=$(run sqlite nats "$MESSAGES" "$PARTITIONS" "$TOGETHER")
    bare=$(run bare "$MESSAGES")
    awk -v n="$round" -v e="$embedded" -v a="$nats" -v b="$bare" \
        'BEGIN { printf "%5d %9d %9d %10d %6.2f\n", n, e, a, b, a / b }'
done
