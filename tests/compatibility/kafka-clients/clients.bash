# Sourced by run.sh: each client as two functions, produce_NAME TOPIC and consume_NAME TOPIC GROUP. Records are lines: KEY<tab>VALUE, and with
# PARTITION<tab>OFFSET<tab> in front when they are read.
# shellcheck shell=bash
clients=(confluent)
net_clients=$root/tests/compatibility/LogBroker.KafkaClients/bin/$configuration/net10.0/LogBroker.KafkaClients

install_kcat() {
  if ! command -v kcat; then
    [ "$(id -u)" -eq 0 ] && command -v apt-get || { echo "install it, or run this as root on Debian"; return 1; }
    apt-get update && apt-get install -y --no-install-recommends kcat
  fi
}

install_kafkajs() {
  command -v npm || { echo "npm is missing: it needs Node.js"; return 1; }
  cp -r "$root/tests/compatibility/kafka-clients/kafkajs" kafkajs
  npm ci --prefix kafkajs --no-audit --no-fund
}

has_client() { [[ " ${clients[*]} " = *" $1 "* ]]; }

install_clients() {
  if install_kcat > kcat.log 2>&1; then clients+=(kcat); else echo "SKIP kcat: $(tail -n 1 kcat.log)"; fi
  if install_kafkajs > npm.log 2>&1; then clients+=(kafkajs); else echo "SKIP kafkajs: $(tail -n 1 npm.log)"; fi
  [ -x "$net_clients" ] || dotnet build "$root/tests/compatibility/LogBroker.KafkaClients" -c "$configuration" --nologo -v quiet >&2
  if [ -n "${KAFKA_HOME:-}" ]; then
    clients+=(java)
  else
    echo "SKIP Kafka's own clients: KAFKA_HOME names no distribution"
  fi
}

produce_kcat() { kcat -P -E -b "$kafka" -t "$1" -K '\t' -z lz4 -X enable.idempotence=true; }
consume_kcat() {
  kcat -u -E -b "$kafka" -f '%p\t%o\t%k\t%s\n' -X auto.offset.reset=earliest -X auto.commit.interval.ms=500 -X session.timeout.ms=6000 -G "$2" "$1"
}

produce_kafkajs() { node kafkajs/client.js produce "$kafka" "$1"; }
consume_kafkajs() { node kafkajs/client.js consume "$kafka" "$1" "$2"; }

# Two groups: one of each protocol.
produce_confluent() { "$net_clients" produce "$kafka" "$1"; }
consume_confluent() { "$net_clients" consume "$kafka" "$1" "$2" classic; }
consume_confluent_new() { "$net_clients" consume "$kafka" "$1" "$2" consumer; }

kafka_tool() { KAFKA_HEAP_OPTS=-Xmx128m LOG_DIR=$work/java "$KAFKA_HOME/bin/kafka-$1.sh" --bootstrap-server "$kafka" "${@:2}"; }
produce_java() { kafka_tool console-producer --topic "$1" --reader-property parse.key=true --command-property compression.type=snappy; }
consume_java() { verifiable_consumer "$1" "$2" --session-timeout 6000; }

# The JVM must be a child of the member's shell, which stop_members looks for: kafka_tool in a pipeline would put a shell between them.
verifiable_consumer() {
  KAFKA_HEAP_OPTS=-Xmx128m LOG_DIR=$work/java "$KAFKA_HOME/bin/kafka-verifiable-consumer.sh" --bootstrap-server "$kafka" --topic "$1" \
    --group-id "$2" --reset-policy earliest --enable-autocommit --verbose "${@:3}" | sed -un "$record_data"
}

# As it prints a record: "name":"record_data","key":KEY,"value":VALUE,"topic":TOPIC,"partition":PARTITION,"offset":OFFSET.
record_data='s/.*"record_data","key":"\(.*\)","value":"\(.*\)","topic":.*"partition":\([0-9]*\),"offset":\([0-9]*\).*/\3\t\4\t\1\t\2/p'
