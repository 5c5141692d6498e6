#!/usr/bin/env bash
# What TLS costs: tls.sh [ROUNDS]. LogBroker in plaintext and secured (TLS, a password, access rules), with its SDK; and where KAFKA_HOME names an
# unpacked distribution, both and Kafka with TLS under Kafka's Java tools. Systems take turns. One producer writes records of 1 KiB into the page
# cache, then one reader reads them; each after a pass that warms the broker up. Prints a line for each pass, then medians. Needs a Release build.
set -euo pipefail
# A network of its own: the usual ports are free there.
[ -n "${IN_OWN_NETWORK:-}" ] || IN_OWN_NETWORK=1 exec unshare --net --map-root-user bash "$0" "$@"
PATH=$PATH:/usr/sbin ip link set lo up
# shellcheck source=tests/integration/smoke/broker.bash
source "$(dirname "$0")/../tests/integration/smoke/broker.bash"
rounds=${1:-3}
records=1000000
cd "$work"
export LOG_DIR=$work/logs
"$logbroker" certs create --nodes 1@127.0.0.1 2> certs.err
cat certs/node-1/tls.{key,crt} > node.pem
password=$(head -c 12 /dev/urandom | base64)

: > plaintext.properties
printf '%s\n' security.protocol=SSL ssl.truststore.{type=PEM,location=certs/ca.crt} > kafka-tls.properties
{
  sed s/=SSL/=SASL_SSL/ kafka-tls.properties
  echo sasl.mechanism=SCRAM-SHA-256
  echo "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=\"bench\" password=\"$password\";"
} > secured.properties
head -c 768 /dev/urandom | base64 -w 0 > payload

start_plaintext() {
  broker_flags=(--topicdefaults:durability memory --topicdefaults:partitions 1 "$@")
  start_broker
}

start_secured() {
  start_plaintext --tls-dir certs/node-1 --super-user admin
  "$logbroker" user set bench --password-stdin --tls-dir certs/admin <<< "$password"
  "$logbroker" acl allow bench --operation all --topic '*' --group '*' --tls-dir certs/admin
}

start_kafka-tls() {
  printf '%s\n' process.roles=broker,controller node.id=1 controller.listener.names=CONTROLLER controller.quorum.bootstrap.servers=127.0.0.1:9093 \
    listeners=SSL://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093 listener.security.protocol.map=SSL:SSL,CONTROLLER:PLAINTEXT \
    inter.broker.listener.name=SSL ssl.{key,trust}store.type=PEM ssl.keystore.location=node.pem ssl.truststore.location=certs/ca.crt \
    log.dirs=data offsets.topic.{replication.factor,num.partitions}=1 > server.properties
  "$KAFKA_HOME/bin/kafka-storage.sh" format --standalone -t AAAAAAAAAAAAAAAAAAAAAQ -c server.properties
  KAFKA_HEAP_OPTS='-Xms1g -Xmx1g' "$KAFKA_HOME/bin/kafka-server-start.sh" server.properties > kafka.err 2>&1 &
  broker_pid=$!
  timeout 60 bash -c 'until : < /dev/tcp/127.0.0.1/9092; do sleep 0.2; done' 2> /dev/null || fail "Kafka did not start"
}

# Each of these prints MB/s.
sdk() (
  [ "$system" = plaintext ] || export LOGBROKER_TLS_CA=certs/ca.crt LOGBROKER_USER=bench LOGBROKER_PASSWORD=$password
  echo '{"Name":"TLS","Workload":"TLS","Class":"A","Kind":"'"$1"'","Warmup":"00:00:04","Duration":"00:00:03","PreloadBytes":'"$2"'}' > scenario.json
  load() { "$root/bench/LogBroker.Bench/bin/Release/net10.0/LogBroker.Bench" load --servers 127.0.0.1:7070 --topic "$1" --scenario-file scenario.json --phase "$2"; }
  "$logbroker" topic create "$1" > /dev/null 2>&1
  load "$1" prepare > /dev/null
  load "$1" run | sed -E 's/.*"(Produced|Consumed)":\{[^}]*"Bytes":([0-9]+),"Seconds":([0-9.]+).*/\2 \3/' | awk '{ print $1 / $2 / 1e6 }'
)
sdk_in() { sdk Ingest 0; }
sdk_out() { sdk CatchUp $((2 * records * 1024)); }

java() { "$KAFKA_HOME/bin/kafka-$1-perf-test.sh" --bootstrap-server 127.0.0.1:9092 --command-config "$system.properties" --topic java "${@:2}" 2> java.err; }
java_in() {
  for count in $((records / 4)) "$records"; do
    java producer --num-records "$count" --payload-file payload --throughput -1 --command-property batch.size=262144 linger.ms=5
  done | awk '/99.9th/ { rate = $4 } END { print rate * 1024 / 1e6 }'
}
java_out() {
  for count in $((records / 4)) "$records"; do java consumer --num-records "$count" --timeout 60000; done | awk -F, 'END { print $10 * 1024 / 1e6 }'
}

runs=(plaintext/sdk secured/sdk ${KAFKA_HOME:+plaintext/java secured/java kafka-tls/java})
for ((round = 1; round <= rounds; round++)); do
  for run in "${runs[@]}"; do
    system=${run%/*}
    "start_$system" > start.err 2>&1
    for way in in out; do
      rate=$("${run#*/}_$way")
      printf '%s\t%s\t%s\t%.0f\n' "$round" "$run" "$way" "$rate" | tee -a results
    done
    kill_broker
    rm -r data
  done
  mapfile -t runs < <(printf '%s\n' "${runs[@]}" | tac)
done
sort -k 2,3 -k 4n results | awk -v rounds="$rounds" '++n[$2 $3] == int((rounds + 1) / 2) { print "median\t" $2 "\t" $3 "\t" $4 }'
