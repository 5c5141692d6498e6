#!/usr/bin/env bash
# Many idle partitions on three nodes: partitions.sh [PARTITIONS] [SERVER]. PARTITIONS, by default 10,000, are spread over two topics.
# SERVER is another logbrokerd than that of `packaging/build.sh programs`.
# Prints a line for each figure, with its name and value. Needs a Release build.
set -euo pipefail
partitions=${1:-10000}
server=$(realpath -m "${2:-$(dirname "$0")/../artifacts/packages/programs/logbrokerd}")
# shellcheck source=bench/peers.bash
source "$(dirname "$0")/peers.bash"
[ -x "$server" ] || fail "$server is no program; publish it with packaging/build.sh programs, or give SERVER"
[[ $partitions =~ ^[1-9][0-9]*[02468]$ ]] || fail "PARTITIONS must be an even number from 10 on; it is '$partitions'"
topics=(wide-1 wide-2)
per_topic=$((partitions / 2))
cluster=$work/cluster
idle_seconds=20
export LOGBROKER_TIMEOUT=10m
end_others() { "$logbroker" dev down --wipe --dir "$cluster" > /dev/null 2>&1 || true; }

logbroker_start() {
  eval "$("$logbroker" dev up --nodes 3 --dir "$cluster" --server-path "$server" 2> dev.err)"
  [ -n "${LOGBROKER_SERVERS:-}" ] || fail "no cluster: $(cat dev.err)"
  seq -f '{"partition":%.0f,"value":"x"}' 0 $((per_topic - 1)) > records.jsonl
}
logbroker_create() { "$logbroker" topic create "$1" --partitions "$per_topic" -q; }
logbroker_write() { "$logbroker" produce "$1" -i jsonl --keep-partitions -q < records.jsonl; }
logbroker_until_healthy() { "$logbroker" cluster health --wait-healthy > health.err 2>&1; }
logbroker_pid() { pgrep -f "logbrokerd .*$cluster/node-$1"; }
logbroker_restart() { "$logbroker" dev restart 3 --dir "$cluster" > restart.err 2>&1; }

# Runs a command, and prints how long it took.
timed() {
  local name=$1 started=$EPOCHREALTIME
  shift
  "$@"
  awk "BEGIN { printf \"%s, s\t%.1f\n\", \"$name\", $EPOCHREALTIME - $started }"
}

# Runs a command for both topics at once.
for_topics() {
  local first
  "$1" "${topics[0]}" &
  first=$!
  "$1" "${topics[1]}"
  wait "$first"
}

create() {
  for_topics logbroker_create
  logbroker_until_healthy
}

fail_over() {
  kill -9 "$(logbroker_pid 3)"
  for_topics logbroker_write
}

restart() {
  logbroker_restart
  logbroker_until_healthy
}

cpu_ticks() { awk '{ print $14 + $15 }' "/proc/$1/stat"; }

# The means of the three nodes, after they have had as long to settle.
measure_idle() {
  local pid ticks=0 kilobytes=0 pids=("$(logbroker_pid 1)" "$(logbroker_pid 2)" "$(logbroker_pid 3)")
  sleep "$idle_seconds"
  for pid in "${pids[@]}"; do ticks=$((ticks - $(cpu_ticks "$pid"))); done
  sleep "$idle_seconds"
  for pid in "${pids[@]}"; do
    ticks=$((ticks + $(cpu_ticks "$pid")))
    kilobytes=$((kilobytes + $(awk '/^RssAnon/ { print $2 }' "/proc/$pid/status")))
  done
  awk "BEGIN { printf \"idle CPU, %% of a core\t%.1f\n\", $ticks / $(getconf CLK_TCK) / $idle_seconds / 3 * 100 }"
  printf 'memory, MB\t%d\n' $((kilobytes / 3000))
}

# measure_busy NAME: one record at a time, so that each delay counts.
measure_busy() {
  echo '{"Name":"BUSY","Workload":"BUSY","Class":"A","Kind":"Singles","RecordsInFlight":1,"Linger":"00:00:00","Nodes":3}' > scenario.json
  "$logbroker" topic create "busy-$1" --partitions 1 -q
  "$bench/bin/Release/net10.0/LogBroker.Bench" load --servers "$LOGBROKER_SERVERS" --topic "busy-$1" \
    --scenario-file scenario.json --phase run \
    | sed -E 's/.*"Produced":\{"Records":([0-9]+),[^}]*"Seconds":([0-9.]+).*/\1 \2/' \
    | awk -v name="$1" '{ printf "a busy partition %s, records/s\t%.0f\n", name, $1 / $2 }'
}

logbroker_start
measure_busy before
timed create create
timed "a record to each" for_topics logbroker_write
measure_idle
measure_busy after
timed "a record to each after kill -9" fail_over
timed "healthy after the restart" restart
