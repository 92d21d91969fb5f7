#!/usr/bin/env bash
# smoke-container.sh LINK: uses a running container through the link that it printed. It needs curl and jq.
set -euo pipefail

readonly SETTLE_S_MAX=60
link=${1:?name the link that the container printed}
origin=${link%/teach/*}
cookies=$(mktemp)
trap 'rm -f "$cookies"' EXIT

request() { curl --silent --show-error --noproxy '*' --max-time 240 --cookie "$cookies" --cookie-jar "$cookies" "$@"; }
post() { request --fail --header 'content-type: application/json' --data "$2" "$origin/api/v1/$1"; }
status_of() { request --output /dev/null --write-out '%{http_code}' "$@"; }

# expect SUBJECT EXPECTED FOUND
expect() {
    if [ "$2" != "$3" ]; then
        echo "$1: expected $2, but found $3" >&2
        exit 1
    fi
    echo "ok  $1: $3"
}

expect "the API before the login" 401 "$(status_of "$origin/api/v1/catalog")"
expect "readiness under the container's name" 200 "$(status_of --header 'Host: interleave:3000' "$origin/readyz")"
wasm=$(request --fail --location "$link" | grep -o '/pkg/[A-Za-z0-9._-]*\.wasm' | sed -n 1p)
expect "the home page's code" 200 "$(status_of "$origin$wasm")"

settings='{"engine": {"store": "postgres"}, "protections": {"dedup": "none"}, "traffic": {"orders_per_s": 0}}'
system=$(post systems "$settings" | jq -r .id)
action=$(post "systems/$system/actions" '{"kind": "duplicate"}' | jq .action)
for _ in $(seq "$SETTLE_S_MAX"); do
    result=$(request --fail "$origin/api/v1/systems/$system/actions/$action")
    [ "$(jq .settled <<<"$result")" != true ] || break
    sleep 1
done
expect "shipments of a duplicated order" 2 "$(jq '.rows.shipments | length' <<<"$result")"

grade=$(post exercises/lost-update/attempts '{"sql": "update account set balance = balance + :amount where id = :account;"}')
expect "an exercise is solved" "true on postgres" "$(jq -r '"\(.solved) on \(.report.database)"' <<<"$grade")"
