# Sourced by the scripts that compare LogBroker with other brokers: enters a network that has only loopback, and starts and stops Kafka.
# shellcheck shell=bash

# A network of its own: the usual ports are free there.
[ -n "${IN_OWN_NETWORK:-}" ] || IN_OWN_NETWORK=1 exec unshare --net --map-root-user bash "$0" "$@"
PATH=$PATH:/usr/sbin ip link set lo up
# shellcheck source=tests/integration/smoke/broker.bash
source "$(dirname "${BASH_SOURCE[0]}")/../tests/integration/smoke/broker.bash"
export bench=$root/bench/LogBroker.Bench
cd "$work" || exit
export LOG_DIR=$work/logs

wait_for_port() { timeout 90 bash -c "until : < /dev/tcp/127.0.0.1/$1; do sleep 0.2; done" 2> /dev/null; }

# start_kafka NODES [PROPERTY...]: every write is fsynced. Sets `kafka` to the bootstrap server.
start_kafka() {
  local node voters
  voters=$(for ((node = 1; node <= $1; node++)); do echo "$node@127.0.0.1:909$node"; done | paste -sd ,)
  for ((node = 1; node <= $1; node++)); do
    printf '%s\n' process.roles=broker,controller "node.id=$node" controller.listener.names=CONTROLLER "controller.quorum.voters=$voters" \
      "listeners=PLAINTEXT://127.0.0.1:919$node,CONTROLLER://127.0.0.1:909$node" "log.dirs=kafka/$node" log.flush.interval.messages=1 \
      {default,offsets.topic,transaction.state.log}".replication.factor=$1" {min.insync.replicas,transaction.state.log.min.isr}"=$(($1 / 2 + 1))" \
      "${@:2}" > "$node.properties"
    "$KAFKA_HOME/bin/kafka-storage.sh" format -t AAAAAAAAAAAAAAAAAAAAAQ -c "$node.properties" > format.out
    KAFKA_HEAP_OPTS='-Xms1g -Xmx1g' "$KAFKA_HOME/bin/kafka-server-start.sh" "$node.properties" > "kafka-$node.out" 2>&1 &
    children+=("$!")
  done
  for ((node = 1; node <= $1; node++)); do
    wait_for_port "919$node" || fail "Kafka did not start"
  done
  export kafka=127.0.0.1:9191
}

kill_children() {
  kill -KILL "${children[@]}"
  wait "${children[@]}" 2> /dev/null || true
  children=()
}

stop_kafka() {
  kill_children
  rm -r kafka
}
