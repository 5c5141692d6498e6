#!/usr/bin/env bash
# How long the console's pages take to show their data, on three nodes with 5,000 partitions and 1,000 groups.
# Prints a line for each page. Needs Chromium, and a Release build of the solution.
set -euo pipefail
# shellcheck source=bench/peers.bash
source "$(dirname "$0")/peers.bash"
playwright=$root/tests/integration/LogBroker.WebConsole.Tests/bin/Release/net10.0/.playwright/package
[ -d "$playwright" ] || fail "$playwright is missing; build the solution with -c Release"
chromium=$(command -v chromium-headless-shell || command -v chromium) || fail "Chromium is not on PATH"
cluster=$work/cluster
export LOGBROKER_TIMEOUT=10m
end_others() { "$logbroker" dev down --wipe --dir "$cluster" > /dev/null 2>&1 || true; }

eval "$("$logbroker" dev up --nodes 3 --dir "$cluster" --base-port 7100 --server-path "$logbrokerd" 2> dev.err)"
[ -n "${LOGBROKER_SERVERS:-}" ] || fail "no cluster: $(cat dev.err)"
site=http://127.0.0.1:7102
"$logbroker" topic create wide --partitions 2500 -q
seq -f '{"partition":%.0f,"value":"x"}' 0 2499 | "$logbroker" produce wide -i jsonl --keep-partitions -q
"$logbroker" queue create wide-queue --topic wide -q
node "$root/bench/console/fill.mjs" "$site"
"$logbroker" cluster health --wait-healthy > health.err 2>&1
node "$root/bench/console/time-pages.mjs" "$site" "$playwright" "$chromium"
