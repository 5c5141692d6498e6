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

# kgo-bench has defaults of its own, so these flags restore franz-go's. It is idempotent by default, and is not with -acks 1.
run_franz_go_with_defaults() {
  local acks
  [ -n "${KGO_BENCH:-}" ] || return 0
  for acks in all 1; do
    "$KGO_BENCH" -brokers "$kafka" -rf 3 -prefix "default-$acks" bench -partitions 3 -size 200 -count "$count" -acks "$acks" \
      -codec snappy -linger 10ms -batch-bytes 1000012 -buffered 10000 > franz-go.out 2>&1 ||
      fail "franz-go failed with its defaults and acks=$acks: $(tail -n 5 franz-go.out)"
  done
  pass "franz-go wrote and read $count records with its default settings, and again without idempotence"
}

count_words_with_defaults() {
  local members=()
  "$logbroker" topic create default_lines --partitions 2 > /dev/null
  "$logbroker" topic create default_counts --partitions 2 > /dev/null
  seq 700 | awk '{ printf "%d\tword%d\n", $1, $1 % 7 }' | produce_default_confluent default_lines > default_lines.err 2>&1 ||
    fail "the lines were not written: $(tail -n 5 default_lines.err)"
  start_member count_default_words default_lines default_counts default_words
  members+=("$!")
  wait_for "Streamiz has counted the words with its defaults" has_counted_by_default
  stop_members
  pass "Streamiz has counted 700 words with its default settings"
}

count_default_words() { "$net_clients" count-words "$kafka" "$1" "$2" defaults; }

has_counted_by_default() {
  "$logbroker" consume default_counts -K '\t' 2> counts.err | awk -F '\t' '{ last[$1] = $2 }
    END { for (i = 0; i < 7; i++) if (last["word" i] != 100) exit 1 }'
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
