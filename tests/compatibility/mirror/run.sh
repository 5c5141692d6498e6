#!/usr/bin/env bash
# Moves a two-node Kafka with plain, compacted and transactional topics to three LogBroker nodes under load, while Kafka's leaders change
# and the mirror and a target node are killed with kill -9. Groups of Java's consumer and of Confluent.Kafka then continue at the next record.
# KAFKA_HOME names an unpacked distribution of Kafka.
set -euo pipefail
if [ -z "${KAFKA_HOME:-}" ] || ! command -v javac > /dev/null; then
  echo "SKIP: moving from Kafka needs a JDK, and KAFKA_HOME set to an unpacked distribution of Kafka"
  exit 0
fi
KAFKA_HOME=$(realpath "$KAFKA_HOME")
# shellcheck source=bench/peers.bash
source "$(dirname "$0")/../../../bench/peers.bash"
confluent=$root/tests/compatibility/LogBroker.KafkaClients/bin/$configuration/net10.0/LogBroker.KafkaClients
[ -x "$confluent" ] || fail "build the solution first: $confluent is missing"
dev() { "$logbroker" dev "$@" --dir "$work/cluster" 2> dev.err; }
end_others() { dev down --wipe > /dev/null || true; }
# These JVMs live too briefly to gain from the optimizing compiler.
export JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1
java=(java -Xmx256m -cp "$KAFKA_HOME/libs/*:.")

# wait_until WHAT COMMAND...
wait_until() {
  local deadline=$((SECONDS + 120))
  until "${@:2}"; do
    [ "$SECONDS" -lt "$deadline" ] || fail "timed out waiting until $1"
    sleep 0.3
  done
}

has_lines() { [ "$(wc -l < "$1")" -ge "$2" ]; }
read_java() { timeout --foreground 120 "${java[@]}" Read "$@" 2> java.err || fail "Java's consumer did not reach the end at $1"; }

# read_confluent SERVERS FILE COUNT: reads at least COUNT records, and commits.
read_confluent() {
  : > "$2"
  "$confluent" consume "$1" orders confluent classic > "$2" 2> confluent.err &
  local pid=$!
  wait_until "Confluent.Kafka has read $3 records at $1" has_lines "$2" "$3"
  kill -TERM "$pid"
  wait "$pid"
}

start_mirror() {
  "$logbroker" mirror run "$kafka" --replication-factor 3 >> mirror.err 2>&1 &
  mirror=$!
}

has_topic() { "$logbroker" topic describe orders > /dev/null 2>&1; }

await_progress() {
  timeout --foreground 120 "$logbroker" consume orders --partition 0 --from end --follow -n 300 > /dev/null 2> progress.err || fail "no progress $1"
}

kill_mirror_and_leader() {
  local leader
  kill -KILL "$mirror"
  wait "$mirror" 2> /dev/null || true
  start_mirror
  await_progress "after the mirror's restart"
  leader=$("$logbroker" topic describe orders -o json | grep -Po '"leaderNodeId": *\K\d+' | sed -n 1p)
  dev kill "$leader" > /dev/null
  await_progress "without node $leader"
  dev restart "$leader" > /dev/null
}

# records TOPIC FILE...: without the leader epochs, which differ.
records() { grep -h "^$1" "${@:2}" | cut -f 2-7 | sort; }
table() { awk -F '\t' '$1 == "stock" { last[$4] = $3 FS $5 FS $6 } END { for (key in last) print key, last[key] }' "$1" | sort; }

javac -proc:none -cp "$KAFKA_HOME/libs/*" -d . "$root"/tests/compatibility/mirror/*.java 2> javac.err
start_kafka 2 {offsets.topic,transaction.state.log}.num.partitions=1 group.initial.rebalance.delay.ms=0 log.cleaner.backoff.ms=500 \
  log.cleaner.dedupe.buffer.size=4000000 log.flush.interval.messages=1000000 replica.fetch.{backoff,wait.max}.ms=50 2> kafka.err
"${java[@]}" Load "$kafka" > load.err 2>&1 &
load=$!
eval "$(LOGBROKER__Groups__InitialRebalanceDelay=0 dev up --nodes 3 --server-path "$logbrokerd")"
target=$(sed -n 's/.*bootstrap.servers=//p' dev.err)
[ -n "$target" ] || fail "the target did not start"
wait_until "Kafka has compacted" test -e compacted

"$logbroker" mirror plan "$kafka" --replication-factor 3 > plan.err 2>&1
! has_topic || fail "plan created a topic"
start_mirror
read_java "$kafka" java payments > java.before
read_confluent "$kafka" confluent.before 100
wait_until "the mirror has created its topics" has_topic
await_progress "at the start"
kill_mirror_and_leader
await_progress "after the node's restart"
touch stop
wait "$load" || fail "the load failed"
kill -TERM "$mirror"
wait "$mirror" || fail "the mirror ended with $? after SIGTERM"
timeout --foreground 120 "$logbroker" mirror run "$kafka" --until-caught-up >> mirror.err 2>&1 || fail "the mirror did not catch up"
"$logbroker" mirror verify "$kafka" > verify.err 2>&1 || fail "verify failed"
"$logbroker" mirror promote "$kafka" --yes > promote.err 2>&1 || fail "promote failed"
pass "verify and promote succeed after kill -9 of the mirror and of a target node"

read_java "$kafka" audit orders stock payments > source.all
kill_children
read_java "$target" audit orders stock payments > target.all
for topic in orders payments; do
  cmp <(records "$topic" source.all) <(records "$topic" target.all) || fail "Java's consumer reads other records of $topic"
done
cmp <(table source.all) <(table target.all) || fail "the compacted topic gives another table"
"$logbroker" consume payments --isolation uncommitted > payments.uncommitted
! grep -q aborted payments.uncommitted || fail "aborted records were copied"
pass "both sides have the same offsets, keys, values, timestamps and headers ($(wc -l < source.all) records)"

read_java "$target" java payments > java.after
read_confluent "$target" confluent.after $(($(grep -c ^orders source.all) - $(wc -l < confluent.before)))
for part in {java,confluent}.{before,after}; do
  [ -s "$part" ] || fail "$part is empty, so the group did not move in the middle of its topic"
done
cmp <(records payments source.all) <(records payments java.{before,after}) || fail "Java's consumer skipped or repeated records"
cmp <(records orders source.all | cut -f 1-4) <(sort confluent.{before,after}) || fail "Confluent.Kafka skipped or repeated records"
source_epoch=$(cut -f 8 source.all | sort -n | sed -n 1p)
target_epoch=$(cut -f 8 target.all | sort -n | tail -n 1)
[ "$source_epoch" -gt "$target_epoch" ] || fail "the source's leader epoch $source_epoch is not above the target's, $target_epoch"
pass "Java's consumer and Confluent.Kafka continue at the next record, from leader epochs >= $source_epoch to epochs <= $target_epoch"
