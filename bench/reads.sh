#!/usr/bin/env bash
# Mapped against copied reads: reads.sh [ROUNDS]. Both values of Storage:Reads take turns. A new broker gets 2 GB of 1 KiB records in four partitions,
# and one SDK reader reads them twice from the page cache: the first pass includes the broker's check of the checksums. Prints a line for each pass with
# round, setting, pass, MB/s and the broker's CPU seconds per GB. Needs a Release build.
set -euo pipefail
# shellcheck source=tests/integration/smoke/broker.bash
source "$(dirname "$0")/../tests/integration/smoke/broker.bash"
rounds=${1:-3}
cd "$work"
echo '{"Name":"READS","Workload":"READS","Class":"A","Kind":"CatchUp","Partitions":4,"Producers":2,"PreloadBytes":2000000000}' > scenario.json

load() { "$root/bench/LogBroker.Bench/bin/Release/net10.0/LogBroker.Bench" load --servers "$LOGBROKER_SERVERS" --topic t --scenario-file scenario.json --phase "$1"; }
cpu_ticks() { awk '{ print $14 + $15 }' "/proc/$broker_pid/stat"; }

read_all() {
  local before warmup bytes seconds
  before=$(cpu_ticks)
  load run > result.json
  warmup=$(sed -E 's/.*"WarmupBytesConsumed":([0-9]+).*/\1/' result.json)
  read -r bytes seconds <<< "$(sed -E 's/.*"Consumed":\{[^}]*"Bytes":([0-9]+),"Seconds":([0-9.]+).*/\1 \2/' result.json)"
  awk "BEGIN { printf \"%.0f\t%.3f\", $bytes / $seconds / 1e6, $(($(cpu_ticks) - before)) / $(getconf CLK_TCK) / ($bytes + $warmup) * 1e9 }"
}

settings=(mapped copied)
for ((round = 1; round <= rounds; round++)); do
  for reads in "${settings[@]}"; do
    broker_flags=(--grpc 127.0.0.1:0 --http 127.0.0.1:0 --kafka 127.0.0.1:0 --topicdefaults:durability memory --storage:reads "$reads")
    start_broker
    "$logbroker" topic create t --partitions 4 > create.err 2>&1
    load prepare > /dev/null
    sync --file-system data
    for pass in first second; do
      figures=$(read_all)
      printf '%s\t%s\t%s\t%s\n' "$round" "$reads" "$pass" "$figures"
    done
    kill_broker
    rm -r data
  done
  settings=("${settings[1]}" "${settings[0]}")
done
