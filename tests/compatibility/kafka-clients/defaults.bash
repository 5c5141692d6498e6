# Sourced by run.sh: each client with its default settings. It is told the address, and its new group starts at the beginning.
# shellcheck shell=bash disable=SC2154

produce_default_kcat() { kcat -P -b "$kafka" -t "$1" -K '\t'; }
consume_default_kcat() { kcat -u -b "$kafka" -f '%p\t%o\t%k\t%s\n' -X auto.offset.reset=earliest -G "$2" "$1"; }

produce_default_kafkajs() { node kafkajs/client.js produce-defaults "$kafka" "$1"; }
consume_default_kafkajs() { node kafkajs/client.js consume-defaults "$kafka" "$1" "$2"; }

produce_default_confluent() { "$net_clients" produce "$kafka" "$1" defaults; }
consume_default_confluent() { "$net_clients" consume "$kafka" "$1" "$2" defaults; }

produce_default_java() { kafka_tool console-producer --topic "$1" --reader-property parse.key=true; }
consume_default_java() { verifiable_consumer "$1" "$2"; }

# No node is killed: without idempotence a retry may write a record twice. The producers create their topics by writing to them.
write_and_read_with_defaults() {
  local client topic members=()
  for client in "${clients[@]}"; do
    topic=default_$client
    numbered "$topic" > "$topic.lines"
    "produce_$topic" "$topic" < "$topic.lines" > "$topic.err" 2>&1 || fail "$client cannot write with its defaults: $(tail -n 5 "$topic.err")"
    start_member "consume_$topic" "$topic" "$topic" "$topic.read.1"
    members+=("$!")
  done
  for client in "${clients[@]}"; do
    wait_for "$client has read all records with its defaults" has_read "default_$client"
  done
  stop_members
  for client in "${clients[@]}"; do
    topic=default_$client
    cut -f 3,4 "$topic.read.1" | sort | cmp - <(sort "$topic.lines") || fail "$client has read other records than it wrote"
    check_table "$topic"
    pass "$client wrote and read $count records with its default settings, and a table finds its keys"
  done
}

# Each client has chosen the partitions with its own partitioner.
check_table() {
  local keys
  mapfile -t keys < <(cut -f 1 "$1.lines" | sort -u)
  "$logbroker" topic alter "$1" --yes -c cleanup.policy=compact > /dev/null
  wait_for "the table $1 has all keys" has_keys "$1" "${keys[@]}"
}

has_keys() { "$logbroker" table get --linearizable "$@" > /dev/null 2> table.err; }

# librdkafka has all three partitioners, the default one under the name "consistent".
compare_partitioners() {
  local name
  has_client kcat || return 0
  seq -f 'key-%g:value' 300 > keys.lines
  for name in murmur2 crc32 fnv1a; do
    "$logbroker" topic create "$name" --partitions 7 > /dev/null
    "$logbroker" produce "$name" keys.lines -K : --partitioner "$name" --quiet
    kcat -P -b "$kafka" -t "$name" -K : -X "topic.partitioner=${name/crc32/consistent}" < keys.lines
    [ "$("$logbroker" consume "$name" -f '%p %k' | sort | uniq -d | wc -l)" -eq 300 ] || fail "--partitioner $name differs from librdkafka's"
  done
  pass "murmur2, crc32 and fnv1a choose the partitions that librdkafka chooses"
}
