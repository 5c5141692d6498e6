# Sourced by run.sh: each client as the user shop of docs/operations/security.md, and with a wrong password or none.
# shellcheck shell=bash

# refused WHAT PATTERN COMMAND…
refused() {
  if "${@:3}" > refused.out 2>&1; then fail "$1 was let in: $(cat refused.out)"; fi
  grep -Eiq "$2" refused.out || fail "$1 was not refused as expected: $(cat refused.out)"
}

# says PATTERN COMMAND…
says() {
  "${@:2}" > says.out 2>&1 && grep -q -- "$1" says.out || fail "$2 does not say \"$1\": $(cat says.out)"
}

try_command_line() {
  logbroker profile set shop -s host1:7070 --tls-ca certs/ca.crt --user shop --password-stdin <<< "$password"
  echo by-cli | logbroker --profile shop produce orders
  says by-cli logbroker --profile shop consume orders -g billing -n 1
  refused "a user without the right" 'not authorised' logbroker --profile shop topic delete orders -y
  LOGBROKER_PROFILES=none.json refused "a client without credentials" 'no credentials' logbroker topic list -s host1:7070 --tls-ca certs/ca.crt
}

try_grpcurl() {
  local who=(-cacert certs/ca.crt host1:7070 logbroker.v1.Access/WhoAmI)
  BASIC=$(printf 'shop:%s' "$password" | base64) says User:shop "$GRPCURL" -expand-headers -H 'authorization: Basic ${BASIC}' "${who[@]}"
  refused grpcurl Unauthenticated "$GRPCURL" "${who[@]}"
}

librdkafka() {
  printf '%s\n' security.protocol=SASL_SSL ssl.ca.location=certs/ca.crt sasl.mechanism=SCRAM-SHA-512 sasl.username=shop "sasl.password=$1"
}

try_confluent() {
  local program=$root/tests/compatibility/LogBroker.KafkaClients/bin/$configuration/net10.0/LogBroker.KafkaClients
  CLIENT_PROPERTIES=$(librdkafka "$password") "$program" produce host2:9092 orders <<< $'key\tby-confluent'
  says by-confluent logbroker consume orders
  CLIENT_PROPERTIES=$(librdkafka wrong && echo message.timeout.ms=4000) \
    refused Confluent.Kafka 'was not written' "$program" produce host2:9092 orders <<< $'key\trefused'
}

try_kcat() {
  librdkafka "$password" > kcat.properties
  says by-cli kcat -F kcat.properties -b host3:9092 -C -t orders -e
}

try_java() {
  tool() { KAFKA_OPTS=-XX:TieredStopAtLevel=1 "$KAFKA_HOME/bin/kafka-$2.sh" --bootstrap-server host2:9092 --command-config "$1.properties" "${@:3}"; }
  printed properties > wrong.properties
  printed properties | sed 's/"shop" password="…"/"java" password="set-by-java"/' > java.properties
  cat certs/admin/tls.{key,crt} > admin.pem
  { printed properties | grep truststore && printf '%s\n' security.protocol=SSL ssl.keystore.{type=PEM,location=admin.pem}; } > admin.properties

  tool admin configs --alter --user java --add-config 'SCRAM-SHA-512=[password=set-by-java]'
  tool admin acls --add --allow-principal User:java --consumer --topic orders --group java > /dev/null
  says User:java logbroker acl list
  says ', 2, ' tool java consumer-perf-test --topic orders --group java --num-records 2 --timeout 60000
  refused "Kafka's tool" 'password is wrong' tool wrong topics --list
}

try_clients() {
  local client clients=(command_line confluent)
  if [ -n "${GRPCURL:-}" ]; then clients+=(grpcurl); else echo "SKIP: grpcurl, for GRPCURL is not set"; fi
  if command -v kcat > /dev/null; then clients+=(kcat); else echo "SKIP: kcat is not installed"; fi
  if [ -n "${KAFKA_HOME:-}" ]; then clients+=(java); else echo "SKIP: Kafka's tools, for KAFKA_HOME is not set"; fi
  for client in "${clients[@]}"; do
    "try_$client"
    pass "with TLS and a password: $client"
  done
}
