# Sourced by latest.sh, after clients.bash: the command lines of both versions write a transaction, work on a queue,
# register a schema, and trim an archived topic.
# shellcheck shell=bash
: "${logbroker:?}" "${work:?}" "${cluster:?}" "${RELEASED_CLI:?}" "${cli[old]:?}"

rounds=0

start_released_cluster() {
  mkdir archive
  export LOGBROKER__Archive__Url=$work/archive LOGBROKER__Archive__UploadInterval=200ms LOGBROKER__Storage__RetentionCheckInterval=200ms
  export LOGBROKER__Groups__OffsetsPartitions=3 LOGBROKER__Transactions__Partitions=3
  start_released_nodes
  "$RELEASED_CLI" topic create orders --partitions 3
  "$RELEASED_CLI" topic create stock --partitions 1 -c cleanup.policy=compact
  "$RELEASED_CLI" topic create jobs --partitions 1
  "$RELEASED_CLI" topic create history --partitions 1 -c remote.storage.enable=true -c local.retention.ms=1000 -c segment.ms=1000
  "$RELEASED_CLI" queue create mail --topic jobs -q
}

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

has_journal() { grep -q '"formatVersion": *6' "$cluster/node-$1/meta.json"; }

# Writes to the topic "wide" until every node has a journal, and adds the records to the file wide.written.
write_until_journaled() {
  local deadline=$((SECONDS + 120))
  while true; do
    seq -f "%.0f:$SECONDS" 1000 | tee -a wide.written | "$logbroker" produce wide -K : --rate 1k/s -q
    if has_journal 1 && has_journal 2 && has_journal 3; then
      return
    fi
    [ "$SECONDS" -lt "$deadline" ] || fail "not all nodes have a journal"
  done
}

check_journaled_records() {
  "$RELEASED_CLI" consume wide -q | sort | cmp - <(cut -d : -f 2 wide.written | sort) || fail "$1 lack records of the journals"
}

stop_and_verify_nodes() {
  local directory
  "$logbroker" dev down --dir "$cluster" > dev.out 2>&1 || fail "the nodes did not stop: $(cat dev.out)"
  for directory in "$cluster"/node-?; do
    ! compgen -G "$directory/state.damaged-*" || fail "a version could not read the state store of $directory"
    "$logbroker" storage verify "$directory" || fail "damage in $directory"
  done
}
