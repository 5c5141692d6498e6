# Sourced by run.sh: what is done with the clients.
# shellcheck shell=bash
lines_per_second=1000

# KEY<tab>VALUE; a key has many records.
numbered() { awk -v name="$1" -v n="$count" 'BEGIN { for (i = 1; i <= n; i++) printf "%s-%03d\t%s record %d\n", name, i % 500, name, i }'; }

# A file line by line, so that there is something left to write when a node is killed.
feed() { awk -v step=$((lines_per_second / 10)) '{ print } NR % step == 0 { fflush(); system("sleep 0.1") }' "$1"; }

# Sum of the high watermarks.
written() {
  "$logbroker" topic describe "$1" 2> /dev/null | awk -F '\t' '$1 == "partitions" { sum += $7 } END { print sum + 0 }'
}

wait_for() {
  local what=$1 waited=0
  shift
  until "$@"; do
    waited=$((waited + 1))
    [ "$waited" -lt 240 ] || fail "after two minutes still not: $what"
    sleep 0.5
  done
}

has_written() { [ "$(written "$1")" -ge "$2" ]; }

# The values that the members of a group have printed, each once.
has_read() { [ "$(cut -f 4 "$1".read.[12] | sort -u | wc -l)" -ge "$count" ]; }

start_member() {
  "$1" "$2" "$3" > "$4" 2> "$4.err" &
  children+=("$!")
}

# Its client may be a child of the shell that was started.
stop_members() {
  local pid
  for pid in "${members[@]}"; do
    pkill -TERM -P "$pid" || kill -TERM "$pid" 2> /dev/null || true
  done
  for pid in "${members[@]}"; do
    wait "$pid" || true
  done
}

kill_and_restart() {
  "$logbroker" dev kill "$1" --dir "$cluster" > dev.out 2>&1 || fail "node $1 was not killed: $(cat dev.out)"
  sleep 2
  "$logbroker" dev restart "$1" --dir "$cluster" > dev.out 2>&1 || fail "node $1 did not start again: $(cat dev.out)"
  "$logbroker" cluster health --wait-healthy > dev.out 2>&1 || fail "the cluster did not become healthy: $(cat dev.out)"
  echo "node $1 was killed and is back"
}

write_and_read_through_kills() {
  local client group producers=() members=()
  for client in "${clients[@]}"; do
    "$logbroker" topic create "$client" --partitions 3 > /dev/null
    numbered "$client" > "$client.lines"
    for group in "$client" $([ "$client" != confluent ] || echo confluent_new); do
      start_member "consume_$group" "$client" "$group" "$group.read.1"
      members+=("$!")
      start_member "consume_$group" "$client" "$group" "$group.read.2"
      members+=("$!")
    done
    feed "$client.lines" | "produce_$client" "$client" > "$client.out" 2> "$client.err" &
    producers+=("$!")
    children+=("$!")
  done

  wait_for "a fifth is written" has_written confluent $((count / 5))
  kill_and_restart 1
  kill_and_restart 2
  for client in "${clients[@]}"; do
    wait "${producers[0]}" || fail "the producer of $client ended with $?: $(tail -n 5 "$client.err")"
    producers=("${producers[@]:1}")
  done
  for group in "${clients[@]}" confluent_new; do
    wait_for "the group $group has read all records" has_read "$group"
  done
  stop_members
  for client in "${clients[@]}"; do
    check_log "$client"
  done
  for group in "${clients[@]}" confluent_new; do
    check_group "$group"
  done
}

# Each record is in the log once, and those of a key are in order.
check_log() {
  "$logbroker" consume "$1" -K '\t' > "$1.log"
  sort "$1.lines" | cmp - <(sort "$1.log") || fail "$(wc -l < "$1.log") records of $1 in the log for $count"
  sort -s -t "$(printf '\t')" -k 1,1 "$1.lines" | cmp - <(sort -s -t "$(printf '\t')" -k 1,1 "$1.log") || fail "out of order within a key: $1"
  pass "$1 wrote $count records through two kills: none lost, none twice, in order per key"
}

# At least once: a record may come again when its partition has moved before it was committed, and no partition has holes.
check_group() {
  local all again
  all=$(cat "$1".read.[12] | wc -l)
  again=$((all - count))
  cut -f 1,2 "$1".read.[12] | sort -u | awk -F '\t' -v n="$count" '{ if ($2 > last[$1] || !($1 in last)) last[$1] = $2 }
    END { for (p in last) sum += last[p] + 1; exit !(NR == n && sum == n) }' || fail "the group $1 has left out records"
  [ "$again" -lt $((count / 2)) ] || fail "the group $1 has read $again records again"
  pass "the group $1 has read all $count records, $again of them again after a rebalance"
}

# Programs that check or combine what they read by themselves, while a third node is killed.
count_words_through_a_kill() {
  local producer franz_go=
  "$logbroker" topic create lines --partitions 2 > /dev/null
  "$logbroker" topic create counts --partitions 2 > /dev/null
  awk 'BEGIN { for (i = 0; i < 6000; i++) printf "%d\tthe broker has word%d and word%d\n", i, i % 7, i % 50 }' > lines.lines
  cut -f 2 lines.lines | tr ' ' '\n' | sort | uniq -c | awk '{ print $2 "\t" $1 }' | sort > words.expected
  "$net_clients" count-words "$kafka" lines counts > words.err 2>&1 &
  local counter=$!
  children+=("$counter")
  feed lines.lines | produce_confluent lines > lines.out 2>&1 &
  producer=$!
  children+=("$producer")
  if [ -n "${KGO_BENCH:-}" ]; then
    "$KGO_BENCH" -brokers "$kafka" -rf 3 bench -partitions 3 -size 200 -rate 2000 -warmup 1s -duration 10s -min-rate-share 0.5 > franz-go.out 2>&1 &
    franz_go=$!
    children+=("$franz_go")
  else
    echo "SKIP franz-go: KGO_BENCH names no kgo-bench"
  fi

  wait_for "a sixth of the lines is written" has_written lines 1000
  kill_and_restart 3
  wait "$producer" || fail "the producer of lines ended with $?: $(tail -n 5 lines.out)"
  wait_for "the words are counted" has_counted
  kill -TERM "$counter"
  wait "$counter" || fail "the word count ended with $?: $(tail -n 5 words.err)"
  pass "Streamiz has counted $(wc -l < words.expected) words exactly once through a kill"
  if [ -n "$franz_go" ]; then
    wait "$franz_go" || fail "franz-go ended with $?: $(tail -n 5 franz-go.out)"
    pass "franz-go has read all that it wrote through a kill"
  fi
}

# Every count is exact.
has_counted() {
  "$logbroker" consume counts -K '\t' 2> counts.err |
    awk -F '\t' 'NR == FNR { expected[$1] = $2; next } { last[$1] = $2 }
      END { for (w in expected) if (last[w] != expected[w]) { print w ": " last[w] + 0 " of " expected[w]; exit 1 } }' words.expected - > too-few.err
}

pass_one_topic_around() {
  local left
  if ! has_client kcat || ! has_client kafkajs; then
    echo "SKIP: one topic through all hands needs kcat and kafkajs"
    return
  fi
  "$logbroker" topic create people --partitions 1 -c cleanup.policy=compact -c segment.bytes=65536 -c min.cleanable.dirty.ratio=1 > /dev/null
  awk 'BEGIN { for (i = 0; i < 20000; i++) printf "person-%02d\thas moved %d times, and says so at some length\n", i % 50, i }' > people.lines
  produce_kafkajs people < people.lines
  "$logbroker" consume people -K '\t' | cmp - people.lines || fail "the SDK reads something else than kafkajs wrote"
  [ "$("$logbroker" table get people person-07 | cut -f 2)" = "$(grep '^person-07' people.lines | tail -n 1 | cut -f 2)" ] ||
    fail "the table has another value: $("$logbroker" table get people person-07)"
  "$logbroker" topic alter people --yes -c min.cleanable.dirty.ratio=0.01 > /dev/null
  wait_for "the topic is compacted" is_compacted
  kcat -C -e -q -b "$kafka" -t people -o beginning -f '%k\t%s\n' > people.left
  left=$(wc -l < people.left)
  awk -F '\t' '{ last[$1] = $0 } END { for (k in last) print last[k] }' people.lines | sort > people.last
  awk -F '\t' '{ last[$1] = $0 } END { for (k in last) print last[k] }' people.left | sort | cmp - people.last || fail "kcat misses the last value of a key"
  pass "kafkajs wrote 20000 records with gzip, the SDK and a table read them, and kcat the $left that compaction left"
}

is_compacted() { [ "$("$logbroker" consume people | wc -l)" -lt 10000 ]; }

# Two runs of Kafka's own tool, for each start of its JVM costs seconds.
move_with_kafkas_tool() {
  has_client java || return 0
  "$logbroker" topic create moved --partitions 1 --replication-factor 1 > /dev/null
  seq 1000 | "$logbroker" produce moved --quiet
  echo '{"version": 1, "partitions": [{"topic": "moved", "partition": 0, "replicas": [3, 1, 2]}]}' > moves.json
  reassign --execute --throttle 5000000
  [[ $("$logbroker" cluster moves -o json) = *'"throttleBytesPerSecond": 5000000,'* ]] || fail "--throttle has not set the throttle"
  wait_for "the move has ended" is_at_rest
  reassign --verify
  grep -q 'moved-0 is completed' reassign.out || fail "the tool does not call the move completed: $(cat reassign.out)"
  [[ $("$logbroker" cluster moves -o json) = *'"throttleBytesPerSecond": 0,'* ]] || fail "--verify has not lifted the throttle"
  "$logbroker" consume moved | cmp - <(seq 1000) || fail "the moved topic has other records"
  pass "kafka-reassign-partitions took a topic from one replica to three, with a throttle that --verify lifted"
}

reassign() {
  kafka_tool reassign-partitions --reassignment-json-file moves.json "$@" > reassign.out 2>&1 ||
    fail "kafka-reassign-partitions $*: $(cat reassign.out)"
}

is_at_rest() { [[ $("$logbroker" cluster moves -o json) = *'"atRest": true'* ]]; }
