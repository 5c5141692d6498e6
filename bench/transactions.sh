#!/usr/bin/env bash
# What transactions cost: transactions.sh [ROUNDS]. LogBroker with the SDK and Confluent.Kafka; and where KAFKA_HOME names an unpacked
# distribution, with Java's client too, and Kafka with both. One node, then three; every write is fsynced. Systems take turns.
# Prints ROUND, NODES, SYSTEM, CLIENT, WHAT and the figure. Needs a Release build.
set -euo pipefail
# A network of its own: the usual ports are free there.
[ -n "${IN_OWN_NETWORK:-}" ] || IN_OWN_NETWORK=1 exec unshare --net --map-root-user bash "$0" "$@"
PATH=$PATH:/usr/sbin ip link set lo up
# shellcheck source=tests/integration/smoke/broker.bash
source "$(dirname "$0")/../tests/integration/smoke/broker.bash"
bench=$root/bench/LogBroker.Bench
cd "$work"
export LOG_DIR=$work/logs
end_others() { "$logbroker" dev down --wipe --dir "$work/cluster" > /dev/null 2>&1 || true; }

start_logbroker() {
  eval "$("$logbroker" dev up --nodes "$1" --dir "$work/cluster" --server-path "$logbrokerd" 2> dev.err)"
  kafka=$(sed -n 's/.*bootstrap.servers=//p' dev.err)
  [ -n "$kafka" ] || fail "no cluster: $(cat dev.err)"
}

stop_logbroker() { end_others; }

start_kafka() {
  local node voters
  voters=$(for ((node = 1; node <= $1; node++)); do echo "$node@127.0.0.1:909$node"; done | paste -sd ,)
  for ((node = 1; node <= $1; node++)); do
    printf '%s\n' process.roles=broker,controller "node.id=$node" controller.listener.names=CONTROLLER "controller.quorum.voters=$voters" \
      "listeners=PLAINTEXT://127.0.0.1:919$node,CONTROLLER://127.0.0.1:909$node" "log.dirs=kafka/$node" log.flush.interval.messages=1 \
      {default,offsets.topic,transaction.state.log}".replication.factor=$1" {min.insync.replicas,transaction.state.log.min.isr}"=$(($1 / 2 + 1))" \
      > "$node.properties"
    "$KAFKA_HOME/bin/kafka-storage.sh" format -t AAAAAAAAAAAAAAAAAAAAAQ -c "$node.properties" > format.out
    KAFKA_HEAP_OPTS='-Xms1g -Xmx1g' "$KAFKA_HOME/bin/kafka-server-start.sh" "$node.properties" > "kafka-$node.out" 2>&1 &
    children+=("$!")
  done
  for ((node = 1; node <= $1; node++)); do
    timeout 90 bash -c "until : < /dev/tcp/127.0.0.1/919$node; do sleep 0.2; done" 2> /dev/null || fail "Kafka did not start"
  done
  kafka=127.0.0.1:9191
}

stop_kafka() {
  kill -KILL "${children[@]}"
  wait "${children[@]}" 2> /dev/null || true
  children=()
  rm -r kafka
}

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
