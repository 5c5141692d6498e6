#!/usr/bin/env bash
# What transactions cost: transactions.sh [ROUNDS]. LogBroker with the SDK and Confluent.Kafka; and where KAFKA_HOME names an unpacked
# distribution, with Java's client too, and Kafka with both. One node, then three; every write is fsynced. Systems take turns.
# Prints ROUND, NODES, SYSTEM, CLIENT, WHAT and the figure. Needs a Release build.
set -euo pipefail
# shellcheck source=bench/peers.bash
source "$(dirname "$0")/peers.bash"
end_others() { "$logbroker" dev down --wipe --dir "$work/cluster" > /dev/null 2>&1 || true; }

start_logbroker() {
  eval "$("$logbroker" dev up --nodes "$1" --dir "$work/cluster" --server-path "$logbrokerd" 2> dev.err)"
  kafka=$(sed -n 's/.*bootstrap.servers=//p' dev.err)
  [ -n "$kafka" ] || fail "no cluster: $(cat dev.err)"
}

stop_logbroker() { end_others; }

load_sdk() { "$bench/bin/Release/net10.0/LogBroker.Bench" transactions sdk "$LOGBROKER_SERVERS"; }
load_confluent() { "$bench/bin/Release/net10.0/LogBroker.Bench" transactions confluent "$kafka"; }
load_java() { java -Xmx512m -cp "$KAFKA_HOME/libs/*" "$bench/Transactions/Transactions.java" "$kafka"; }

systems=(logbroker ${KAFKA_HOME:+kafka})
for ((round = 1; round <= ${1:-2}; round++)); do
  for nodes in 1 3; do
    for system in "${systems[@]}"; do
      "start_$system" "$nodes"
      for client in ${KAFKA_HOME:+java} confluent $([ "$system" = kafka ] || echo sdk); do
        "load_$client" 2> load.err | sed "s/^/$round\t$nodes\t$system\t$client\t/" || fail "$client failed: $(tail -n 5 load.err)"
      done
      "stop_$system"
    done
  done
  mapfile -t systems < <(printf '%s\n' "${systems[@]}" | tac)
done
