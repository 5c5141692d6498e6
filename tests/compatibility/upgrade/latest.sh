#!/usr/bin/env bash
# A rolling upgrade from the latest release, and back, with the features that it has in use. On old, mixed, new and again old nodes, the
# command lines of both versions write a transaction, work on a queue, register a schema, and trim an archived topic.
set -euo pipefail
released=71ac9a8c
# shellcheck source=tests/compatibility/upgrade/released.bash
source "$(dirname "$0")/released.bash"
# shellcheck source=tests/compatibility/upgrade/clients.bash
source "$(dirname "$0")/clients.bash"
rounds=0

# Waits until the store has all records of the topic "history".
until_archived() {
  local deadline=$((SECONDS + 60))
  until "$logbroker" archive status history | tee status | awk -F '\t' '$1 == "partitions" && $6 == $7 { found = 1 } END { exit !found }'; do
    [ "$SECONDS" -lt "$deadline" ] || fail "the topic was not archived: $(cat status)"
    sleep 0.2
  done
}

check_features() {
  local nodes=$1 version got
  for version in old new; do
    rounds=$((rounds + 1))
    echo "job-$rounds" | "${cli[$version]}" produce jobs --atomic -q
    got=$(timeout 120 "${cli[$version]}" queue work mail -n 1 -q -- awk 1)
    [ "$got" = "job-$rounds" ] || fail "the $version worker got \"$got\" instead of job-$rounds from $nodes"

    printf '{"type":"record","name":"Round%d","fields":[{"name":"n","type":"long"}]}' "$rounds" > round.avsc
    "${cli[$version]}" schema register "round-$rounds" round.avsc > /dev/null
    printf '{"n":%d}\n' "$rounds" "$rounds" | "${cli[$version]}" produce history --schema "round-$rounds" -q
    until_archived
    "${cli[$version]}" topic trim history --before "$rounds" --yes -q > /dev/null
    got=$("${cli[$version]}" consume history --decode -q | paste -sd ' ')
    [ "$got" = "$(seq "$rounds" | awk '{ print; print }' | tail -n "$rounds" | sed 's/.*/{"n":&}/' | paste -sd ' ')" ] \
      || fail "the $version command line read \"$got\" from the archived topic on $nodes"
  done
  "$logbroker" archive verify history stock --read-records -q || fail "the archive is damaged on $nodes"
  pass "transactions, the queue, schemas and the archive work on $nodes"
}

has_journal() { grep -q '"formatVersion": *5' "$cluster/node-$1/meta.json"; }

# The released version refuses a node that crashed with a journal, and takes it after a start and a clean stop of the new one.
check_journal() {
  local status=0 deadline=$((SECONDS + 120))
  "$logbroker" topic create wide --partitions 24
  until [ -s wide.written ] && has_journal 1 && has_journal 2 && has_journal 3; do
    [ "$SECONDS" -lt "$deadline" ] || fail "not all nodes have a journal"
    seq -f "%.0f:$SECONDS" 1000 | tee -a wide.written | "$logbroker" produce wide -K : --rate 1k/s -q
  done
  "$logbroker" dev kill 1 --dir "$cluster" > dev.out 2>&1 || fail "node 1 was not killed: $(cat dev.out)"
  timeout 60 "$RELEASED_SERVER" --data-dir "$cluster/node-1" --grpc 127.0.0.1:0 --http 127.0.0.1:0 > refusal.out 2>&1 || status=$?
  if [ "$status" -ne 78 ] || ! grep -q 'format version 5, this program reads up to 4' refusal.out; then
    fail "the released version ended with $status on a directory with a journal: $(cat refusal.out)"
  fi
  replace_nodes "$logbrokerd" 1
  pass "the released version refuses a directory whose journal must be replayed"
}

check() {
  check_clients "$1"
  check_features "$1"
}

cd "$work"
mkdir archive
export LOGBROKER__Archive__Url=$work/archive LOGBROKER__Archive__UploadInterval=200ms LOGBROKER__Storage__RetentionCheckInterval=200ms
export LOGBROKER__Groups__OffsetsPartitions=3 LOGBROKER__Transactions__Partitions=3
runs "$RELEASED_SERVER"
eval "$("$logbroker" dev up --nodes 3 --dir "$cluster" --server-path "$work/current/logbrokerd" 2> dev.err)"
[ -n "${LOGBROKER_SERVERS:-}" ] || fail "no cluster: $(cat dev.err)"
"$RELEASED_CLI" topic create orders --partitions 3
"$RELEASED_CLI" topic create stock --partitions 1 -c cleanup.policy=compact
"$RELEASED_CLI" topic create jobs --partitions 1
"$RELEASED_CLI" topic create history --partitions 1 -c remote.storage.enable=true -c local.retention.ms=1000 -c segment.ms=1000
"$RELEASED_CLI" queue create mail --topic jobs -q

start_clients
check "released nodes"
replace_nodes "$logbrokerd" 1 2
check "nodes of both versions"
replace_nodes "$logbrokerd" 3
check "upgraded nodes"
check_journal
replace_nodes "$RELEASED_SERVER" 3 2 1
[ "$("$RELEASED_CLI" consume wide -q | wc -l)" -eq "$(wc -l < wide.written)" ] || fail "the downgraded nodes lack records of the journals"
check "downgraded nodes"
stop_clients

"$logbroker" dev down --dir "$cluster" > dev.out 2>&1 || fail "the nodes did not stop: $(cat dev.out)"
for directory in "$cluster"/node-?; do
  ! compgen -G "$directory/state.damaged-*" || fail "a version could not read the state store of $directory"
  "$logbroker" storage verify "$directory" || fail "damage in $directory"
done
