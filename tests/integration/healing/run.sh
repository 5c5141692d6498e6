#!/usr/bin/env bash
# Two of five nodes are destroyed, one after the other, while Kafka's verifiable producer and consumer run. No operator acts. The first node has
# the only replica of a topic, and the second is the controller. Every acknowledged record must be read, and be in the log once.
# KAFKA_HOME names an unpacked distribution of Kafka.
set -euo pipefail
if [ -z "${KAFKA_HOME:-}" ]; then
  echo "SKIP healing under Kafka's clients: KAFKA_HOME names no distribution"
  exit
fi
# shellcheck source=tests/integration/smoke/broker.bash
source "$(dirname "$0")/../smoke/broker.bash"
cluster=$work/cluster
end_others() { "$logbroker" dev down --wipe --dir "$cluster" > /dev/null 2>&1 || true; }
cd "$work"

# eventually WHAT COMMAND...
eventually() {
  local deadline=$((SECONDS + 240))
  until "${@:2}"; do
    [ "$SECONDS" -lt "$deadline" ] || fail "it is not so that $1: $("$logbroker" cluster status 2>&1)"
    sleep 1
  done
}

start_verifiable() {
  KAFKA_HEAP_OPTS=-Xmx128m LOG_DIR=$work/java "$KAFKA_HOME/bin/kafka-verifiable-$1.sh" --bootstrap-server "$kafka" --topic orders "${@:2}" \
    > "$1.json" 2> "$1.err" &
  children+=("$!")
}

# values_of FILE EVENT
values_of() { sed -n "/\"name\":\"$2\"/ s/.*\"value\":\"\([0-9]*\)\".*/\1/p" "$1" | sort; }
acknowledged() { values_of producer.json producer_send_success; }
consumed() { values_of consumer.json record_data; }
has_consumed() { [ "$(consumed | wc -l)" -ge "$1" ]; }
has_consumed_all() { [ -z "$(comm -23 <(acknowledged) <(consumed))" ]; }
until_more_is_consumed() { eventually "records flow" has_consumed $(($(consumed | wc -l) + 1000)); }

# first_number FIELD COMMAND...: from the command's JSON.
first_number() { "$logbroker" "${@:2}" -o json | grep -oP "\"$1\": *\K[0-9]+" | sed -n 1p; }

# The command's exit code tells the health, which is not good here.
status_says() {
  "$logbroker" cluster status > status.out 2>&1 || true
  grep -E "$1" status.out
}

destroy() {
  "$logbroker" dev kill "$1" --dir "$cluster" > dev.out 2>&1 || fail "node $1 was not killed: $(cat dev.out)"
  rm -r "$cluster/node-$1"
  eventually "healing is announced" status_says "node $1 .*healing"
}

export LOGBROKER__Cluster__ReplaceAfter=15s LOGBROKER__Storage__DiskLowWatermark=1% LOGBROKER_TIMEOUT=2m
eval "$("$logbroker" dev up --nodes 5 --dir "$cluster" --server-path "$logbrokerd" 2> dev.err)"
kafka=$(sed -n 's/.*bootstrap.servers=//p' dev.err)
[ -n "$kafka" ] || fail "no cluster: $(cat dev.err)"
"$logbroker" topic create orders --partitions 20
"$logbroker" topic create single --partitions 1 --replication-factor 1
echo only | "$logbroker" produce single
start_verifiable consumer --group-id billing --reset-policy earliest --verbose
# This tool's default is no retries, unlike that of Kafka's producer.
printf 'retries=2147483647\nenable.idempotence=true\n' > producer.properties
start_verifiable producer --throughput 300 --command-config producer.properties
producer=${children[-1]}
until_more_is_consumed

first=$(first_number leaderNodeId topic describe single)
destroy "$first"
eventually "node $first is healed" status_says "node $first [^;]*; healing cannot move 1 partition without a leader[^;]*: single/0"
until_more_is_consumed

second=$(first_number controllerNodeId cluster status)
destroy "$second"
eventually "node $second is healed" status_says "logbroker cluster remove-node $second"
until_more_is_consumed

kill -TERM "$producer"
wait "$producer" || true
! grep -m 3 producer_send_error producer.json || fail "the producer gave up records"
eventually "the consumer has every acknowledged record" has_consumed_all
"$logbroker" consume orders --format '%v' | sort > stored
[ -z "$(comm -23 <(acknowledged) stored)" ] || fail "acknowledged records are not in the log"
[ -z "$(uniq -d stored)" ] || fail "records are in the log twice"
eventually "every replica is in sync" status_says "1 partition has no leader: single/0"
! status_says under-replicated || fail "replicas are missing"
pass "nodes $first and $second were destroyed and healed; all $(acknowledged | wc -l) acknowledged records were read, and are in the log once"
