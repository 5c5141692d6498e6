# Sourced by run.sh: Kafka's share consumer and its tools, with their default settings.
# shellcheck shell=bash

# Runs the main class of kafka-share-groups.sh or kafka-console-share-consumer.sh, which a trimmed distribution may lack.
share_tool() {
  KAFKA_HEAP_OPTS=-Xmx128m LOG_DIR=${work:?}/java "$KAFKA_HOME/bin/kafka-run-class.sh" "org.apache.kafka.tools.consumer.$1" \
    --bootstrap-server "${kafka:?}" --group job-workers "${@:2}"
}

share_groups() { share_tool group.ShareGroupCommand "$@"; }

# The start offset and the lag, as the tool shows them.
share_offsets_are() { [ "$(share_groups --describe | awk '$2 == "share-jobs" { print $4, $5 }')" = "$1" ]; }

share_consume() { share_tool ConsoleShareConsumer --topic share-jobs --timeout-ms 60000 --max-messages "$@"; }

work_in_a_share_group() {
  has_client java || return 0
  "${logbroker:?}" topic create share-jobs --partitions 1 > /dev/null
  seq 1000 | "$logbroker" produce share-jobs > /dev/null
  kafka_tool configs --alter --group job-workers \
    --add-config share.auto.offset.reset=earliest,errors.deadletterqueue.topic.name=share-jobs.dead > share.out 2>&1 \
    || fail "kafka-configs did not configure the share group: $(cat share.out)"

  share_consume 1000 2> share.out | sort -n > share.read || fail "the share consumer failed: $(cat share.out)"
  seq 1000 | cmp -s - share.read || fail "the share consumer did not get each record once: $(cat share.out)"
  share_offsets_are "1000 0" || fail "the share group has not finished all records: $(share_groups --describe)"

  share_groups --reset-offsets --topic share-jobs --to-earliest --execute > share.out 2>&1
  share_offsets_are "0 1000" || fail "the share group was not reset: $(cat share.out)"
  share_consume 3 --reject > /dev/null 2> share.out || fail "the share consumer failed: $(cat share.out)"
  wait_for "the rejected records are dead letters" has_written share-jobs.dead 3

  share_groups --delete > share.out 2>&1
  grep -q 'was successful' share.out || fail "the share group was not deleted: $(cat share.out)"
  echo "Kafka's share consumer accepted and rejected records, and its tools configured, reset and deleted the group"
}
