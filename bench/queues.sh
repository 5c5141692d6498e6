#!/usr/bin/env bash
# Work queues on one node: queues.sh [ROUNDS [RUN...]]. The runs are
#   sdk, java        LogBroker with the SDK, and with Java's share consumer
#   kafka, rabbitmq  Kafka's share groups, and a quorum queue of Debian's RabbitMQ, which is unpacked into artifacts/tools and not installed
#   scheduled, idle  LogBroker with many scheduled records, and with many idle queues; in the first round only
# `java` and `kafka` need KAFKA_HOME, an unpacked distribution. Every second round has the reverse order.
# Prints ROUND, RUN, WHAT and the figure. Needs a Release build.
set -euo pipefail
rounds=${1:-2}
runs=("${@:2}")
[ "${#runs[@]}" -gt 0 ] || runs=(scheduled idle sdk ${KAFKA_HOME:+kafka java} rabbitmq)
[[ "$rounds ${runs[*]}" =~ ^[0-9]+(\ (sdk|rabbitmq|scheduled|idle${KAFKA_HOME:+|java|kafka}))+$ ]] || {
  echo "usage: queues.sh [ROUNDS [RUN...]]; a RUN is sdk, rabbitmq, scheduled, idle, or with KAFKA_HOME java or kafka" >&2
  exit 2
}
tools=$(realpath "$(dirname "$0")/..")/artifacts/tools
# shellcheck source=tests/support/debian.bash
source "$(dirname "$0")/../tests/support/debian.bash"
[[ ${runs[*]} != *rabbitmq* ]] || fetch_debian rabbitmq-server >&2
# shellcheck source=bench/peers.bash
source "$(dirname "$0")/peers.bash"
broker_flags=(--data-dir data --grpc 127.0.0.1:7070 --http 127.0.0.1:7072 --kafka 127.0.0.1:9092)

measure() { "$@" 2> load.err | sed "s/^/$round\t$run\t/" || fail "the load of $run failed"; }
load() { "$bench/bin/Release/net10.0/LogBroker.Bench" queues "$@"; }
load_java() { java -Xms1g -Xmx1g -cp "$KAFKA_HOME/libs/*" "$bench/Queues/Queues.java" "$1"; }
load_scale() { load "$run" "$LOGBROKER_SERVERS" "$1" --http 127.0.0.1:7072 --pid "$broker_pid"; }

on_logbroker() {
  start_broker
  measure "$@"
  kill_broker
  rm -r data
}

run_sdk() { on_logbroker load jobs sdk 127.0.0.1:7070; }
run_java() { on_logbroker load_java 127.0.0.1:9092; }
run_scheduled() { [ "$round" -gt 1 ] || for size in 100000 1000000; do on_logbroker load_scale "$size"; done; }
run_idle() { [ "$round" -gt 1 ] || for size in 100 1000; do on_logbroker load_scale "$size"; done; }

run_kafka() {
  # A member gets its assignment with its second heartbeat, which has to come within the warm-up.
  start_kafka 1 share.coordinator.state.topic.{replication.factor,min.isr,num.partitions}=1 offsets.topic.num.partitions=1 \
    group.share.{min.,}heartbeat.interval.ms=1000
  measure load_java "$kafka"
  stop_kafka
}

run_rabbitmq() {
  local unpacked=$tools/rabbitmq-server/usr/lib erlang home=$work/rabbitmq
  erlang=$unpacked/erlang
  [ -x "$erlang/bin/erl" ] || erlang=/usr/lib/erlang
  mkdir "$home"
  # Debian's script names the directory of an installed Erlang.
  sed "s|=/usr/lib/erlang|='$erlang'|" "$erlang/bin/erl" > "$home/erl"
  chmod +x "$home/erl"
  echo 'listeners.tcp.1 = 127.0.0.1:5672' > "$home/rabbitmq.conf"
  "$erlang/bin/epmd" -address 127.0.0.1 2> epmd.err &
  children+=("$!")
  wait_for_port 4369 || fail "epmd did not start"
  # With RABBITMQ_ALLOW_INPUT, the script replaces itself with the server.
  HOME=$home PATH=$home:$PATH ERL_LIBS=$unpacked/erlang/lib ERL_EPMD_ADDRESS=127.0.0.1 LC_ALL=C.UTF-8 \
    RABBITMQ_NODENAME=bench@localhost RABBITMQ_CONFIG_FILE=$home/rabbitmq.conf RABBITMQ_CONF_ENV_FILE=$home/none \
    RABBITMQ_ADVANCED_CONFIG_FILE=$home/none.config RABBITMQ_MNESIA_BASE=$home/data RABBITMQ_LOG_BASE=$home/logs \
    RABBITMQ_ENABLED_PLUGINS_FILE=$home/plugins RABBITMQ_ALLOW_INPUT=1 \
    RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS='-noinput -start_epmd false -kernel inet_dist_use_interface {127,0,0,1}' \
    "$unpacked/rabbitmq/bin/rabbitmq-server" > rabbitmq.err 2>&1 &
  children+=("$!")
  wait_for_port 5672 || fail "RabbitMQ did not start"
  ! ss -Hltn | awk '{ print $4 }' | grep -vE '^(127\.0\.0\.1|\[::1\]):' >&2 || fail "RabbitMQ listens beyond loopback"
  measure load jobs rabbitmq 127.0.0.1:5672
  kill_children
  rm -r "$home"
}

for ((round = 1; round <= rounds; round++)); do
  for run in "${runs[@]}"; do
    "run_$run"
  done
  mapfile -t runs < <(printf '%s\n' "${runs[@]}" | tac)
done
