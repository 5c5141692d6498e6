# Sourced by run.sh: each client copies a topic in transactions, as copy_NAME FROM TO, while nodes and then the copiers themselves are killed.
# shellcheck shell=bash disable=SC2154
sdk_copier=$root/docs/examples/ExactlyOnce/bin/$configuration/net10.0/ExactlyOnce

copy_confluent() { exec "$net_clients" copy "$kafka" "$1" "$2"; }
copy_kafkajs() { exec node kafkajs/copy.js "$kafka" "$1" "$2"; }
copy_sdk() { exec "$sdk_copier" "$LOGBROKER_SERVERS" "$1" "$2"; }

# Java's copier ends once it has copied what the topic held at its start, so it runs in a loop. It dies with that loop.
copy_java() {
  while KAFKA_HEAP_OPTS=-Xmx128m LOG_DIR=$work/java setpriv --pdeathsig KILL "$KAFKA_HOME/bin/kafka-run-class.sh" \
    org.apache.kafka.tools.TransactionalMessageCopier --broker-list "$kafka" --input-topic "$1" --input-partition 0 --output-topic "$2" \
    --consumer-group "$2" --transactional-id "$2" --transaction-size 50 --group-mode --use-group-metadata --enable-random-aborts; do
    :
  done
}

start_copiers() {
  local name
  for name in "${!copiers[@]}"; do
    "copy_$name" payments "copy-$name" >> "copy-$name.err" 2>&1 &
    copiers[$name]=$!
    children+=("$!")
  done
}

end_copiers() {
  kill "-$1" "${copiers[@]}" 2> /dev/null || true
  wait "${copiers[@]}" 2> /dev/null || true
}

have_copied() {
  local name
  for name in "${!copiers[@]}"; do
    [ "$("$logbroker" consume "copy-$name" 2> /dev/null | wc -l)" -ge "$1" ] && continue
    kill -0 "${copiers[$name]}" 2> /dev/null || fail "the copier of $name ended: $(tail -n 5 "copy-$name.err")"
    return 1
  done
}

copy_through_kills() {
  local name producer
  local -A copiers=([confluent]='' [sdk]='')
  [ -x "$sdk_copier" ] || dotnet build "$root/docs/examples/ExactlyOnce" -c "$configuration" --nologo -v quiet >&2
  ! has_client kafkajs || copiers[kafkajs]=
  ! has_client java || copiers[java]=
  for name in payments "${!copiers[@]}"; do
    "$logbroker" topic create "$([ "$name" = payments ] || printf copy-)$name" --partitions 2 > /dev/null
  done
  numbered payment > payments.lines
  head -n 100 payments.lines | "$logbroker" produce payments -K '\t' -q
  start_copiers
  wait_for "all copiers have begun" have_copied 100
  tail -n +101 payments.lines | lines_per_second=300 feed - | "$logbroker" produce payments -K '\t' -q &
  producer=$!
  children+=("$producer")
  kill_and_restart 1
  kill_and_restart 2
  end_copiers KILL
  start_copiers
  kill_and_restart 3
  wait "$producer" || fail "the producer of payments ended with $?"
  wait_for "all payments are copied" have_copied "$count"
  end_copiers TERM
  for name in "${!copiers[@]}"; do
    "$logbroker" consume "copy-$name" -K '\t' | sort | cmp - <(sort payments.lines) || fail "$name has not copied each record once"
    pass "$name copied $count records once, through three kills of nodes and its own"
  done
  abort_with_kafkas_tool
}

has_open_transaction() { [[ $("$logbroker" transaction list --open) = *stuck* ]]; }

abort_with_kafkas_tool() {
  local producer
  has_client java || return 0
  "$logbroker" topic create stuck --partitions 1 > /dev/null
  mkfifo stuck.lines
  "$logbroker" produce stuck --atomic --transactional-id stuck < stuck.lines 2> stuck.err &
  producer=$!
  children+=("$producer")
  exec {lines}> stuck.lines
  echo uncommitted >&"$lines"
  wait_for "a transaction is open" has_open_transaction
  kafka_tool transactions abort --topic stuck --partition 0 --start-offset 0 > abort.out 2>&1 || fail "no abort: $(cat abort.out)"
  exec {lines}>&-
  ! wait "$producer" || fail "the aborted transaction was committed"
  [ -z "$("$logbroker" consume stuck)" ] || fail "the aborted record is read"
  pass "kafka-transactions aborted a transaction, and its producer was told"
}
