# Sourced by run.sh: brings about states whose size and age it knows, beside the load, and compares the gauges with them.
# shellcheck shell=bash
: "${work:?}"
volume_bytes=$((2 << 30))
cleaner_bytes_per_second=$((512 << 10))

# spread_records COUNT BYTES: lines for `produce -i jsonl`, which go to the partitions 0, 1 and 2 in turn.
spread_records() {
  local value number
  value=$(head -c "$2" /dev/zero | tr '\0' x)
  for ((number = 0; number < $1; number++)); do
    printf '{"partition": %d, "key": "key-%d", "value": "%s"}\n' $((number % 3)) "$number" "$value"
  done
}

# write TOPIC COUNT BYTES OPTION...: sets `from` and `until` to Unix times before and after the appends.
write() {
  from=$EPOCHSECONDS
  spread_records "$2" "$3" | logbroker --quiet produce "$1" -i jsonl --keep-partitions "${@:4}" || return
  until=$EPOCHSECONDS
}

# Everything starts to wait first, so that the ages grow at the same time.
check_waiting_work() {
  local invoices_written reports_written ledger_written transaction_begun transaction transaction_pid
  logbroker --quiet topic create invoices -c remote.storage.enable=true
  logbroker --quiet topic create ledger --partitions 1 -c cleanup.policy=compact -c segment.bytes=1048576
  logbroker --quiet queue create reports --order none

  # A group has read 30 archived records. It does not read the next 60, and the archive cannot store them.
  write invoices 30 10000
  logbroker --quiet consume invoices --group audit --count 30 > /dev/null
  expect 'sum(logbroker_archive_stored_bytes{topic="invoices"})' 300000 330000
  find "$work/archive" -type d -exec chmod 555 {} +
  write invoices 60 10000
  invoices_written=("$from" "$until")

  write reports 30 100
  reports_written=("$from" "$until")

  # At the cleaner's limit, this takes 30 s to read and as long to write. The topic prices waits for it, with the records of a segment
  # that began up to 15 s earlier.
  ledger_written=($((EPOCHSECONDS - 15)))
  spread_records $((30 * cleaner_bytes_per_second / 100000)) 100000 | logbroker --quiet produce ledger -i jsonl
  ledger_written+=("$EPOCHSECONDS")

  mkfifo transaction
  transaction_begun=("$EPOCHSECONDS")
  enter workstation logbroker --quiet produce webhooks --atomic < transaction &
  transaction_pid=$!
  children+=("$!")
  exec {transaction}> transaction
  echo open >&"$transaction"
  eventually "the transaction is open" has_open_transaction
  transaction_begun+=("$EPOCHSECONDS")

  expect 'sum(logbroker_consumer_group_lag{group="audit", topic="invoices"})' 60
  expect 'sum(logbroker_consumer_group_lag_max{group="audit"})' 20
  expect 'sum(logbroker_consumer_group_members{group="audit"})' 0
  expect_age 'logbroker_consumer_group_lag_seconds{group="audit"}' "${invoices_written[@]}"

  expect 'sum(logbroker_archive_unarchived_bytes{topic="invoices"})' 600000 610000
  expect 'sum(logbroker_archive_failing_partitions{topic="invoices"})' 3
  expect_age 'logbroker_archive_unarchived_age_seconds{topic="invoices"}' "${invoices_written[@]}"
  find "$work/archive" -type d -exec chmod 777 {} +

  expect 'sum(logbroker_queue_records{queue="reports", state="ready"})' 30
  expect 'sum(logbroker_queue_blocked_partitions{queue="reports", reason="no_worker"})' 3
  expect 'logbroker_queue_workers{queue="reports"}' 0
  expect_age 'logbroker_queue_oldest_ready_seconds{queue="reports"}' "${reports_written[@]}"
  expect_age 'logbroker_queue_oldest_unfinished_seconds{queue="reports"}' "${reports_written[@]}"
  expect 'sum(logbroker_queue_retention_waiting_partitions{queue="reports"})' 0
  logbroker --quiet topic alter reports --set retention.ms=1000 --yes
  expect 'sum(logbroker_queue_retention_waiting_partitions{queue="reports", reason="overdue"})' 3
  logbroker --quiet topic alter reports --unset retention.ms --yes

  expect_age logbroker_cleaner_lag_seconds "${ledger_written[@]}"

  expect 'sum(logbroker_transactions_open)' 1
  expect_age logbroker_transaction_oldest_seconds "${transaction_begun[@]}"
  exec {transaction}>&-
  wait "$transaction_pid"

  check_scheduled_jobs
  expect 'sum(logbroker_transactions_open)' 0
}

has_open_transaction() { [ -n "$(logbroker transaction list --open 2> /dev/null)" ]; }

# The manual gives about 40 bytes of memory for each.
check_scheduled_jobs() {
  local worker
  write reports 3000 10 --delay 1h
  enter workstation logbroker queue work reports -- true 2> reports.err &
  worker=$!
  children+=("$!")
  expect 'sum(logbroker_queue_records{queue="reports", state="waiting"})' 3000
  expect 'sum(logbroker_queue_records{queue="reports", state!="waiting"})' 0
  expect 'max(logbroker_queue_workers{queue="reports"})' 1
  expect 'sum(logbroker_queue_memory_bytes)' $((3000 * 30)) $((3000 * 60))
  kill "$worker"
}

check_resources() {
  local host node version
  version=$(on host1 'dpkg-query --show logbroker' | cut -f 2 | tr '~' -)
  expect "sum(logbroker_build_info{version=\"$version\"})" 3
  for host in host1 host2 host3; do
    node="{instance=\"$host:7080\"}"
    expect "logbroker_certificate_expiry_timestamp_seconds$node" "$(certificate_expiry "$host")"
    expect "logbroker_disk_total_bytes$node" "$volume_bytes"
    expect_near "logbroker_disk_free_bytes$node" $((4 << 20)) free_bytes "$host"
    expect_near "logbroker_log_bytes$node" $((2 << 20)) segment_bytes "$host"
    expect_near "logbroker_anonymous_memory_bytes$node" $((8 << 20)) anonymous_bytes "$host"
    expect_near "sum(logbroker_kafka_connections$node)" 0 kafka_connections "$host"
  done
  check_idempotent_producers
  check_archive_reads
  check_prefix_limit
}

# A pass over all topics counts as a complete cycle.
check_scrubbing() {
  local begun=$EPOCHSECONDS
  expect logbroker_scrub_period_seconds $((7 * 86400))
  logbroker --quiet cluster scrub --wait > scrub.out || wrong "the scrub exited with $?: $(cat scrub.out)"
  expect_age logbroker_scrub_cycle_age_seconds "$begun" "$EPOCHSECONDS"
}

certificate_expiry() { date +%s -d "$(on "$1" 'openssl x509 -noout -enddate -in /etc/logbroker/tls/tls.crt' | cut -d = -f 2)"; }

free_bytes() { on "$1" 'df -B 1 --output=avail /var/lib/logbroker' | tail -n 1; }

segment_bytes() { on "$1" 'logbroker storage segments /var/lib/logbroker --internal -o json' | jq '[.segments[].bytes] | add'; }

anonymous_bytes() { awk '$1 == "RssAnon:" { print $2 * 1024 }' "/proc/$(< "$work/$1.pid")/status"; }

kafka_connections() { ip netns exec "$1" ss -Htn state established 'sport = 9092' | wc -l; }

# Each node has a replica of each of the three partitions that a new producer writes to.
check_idempotent_producers() {
  local before
  before=$(query 'max(logbroker_idempotent_producers)' | jq -r '.[0].value[1]')
  write webhooks 3 10
  expect logbroker_idempotent_producers $((before + 3))
}

# Every node reports the whole cluster's figures, and counts each partition once.
check_prefix_limit() {
  logbroker --quiet topic create shop.receipts --partitions 3
  logbroker --quiet limit set shop. bytes=100MiB
  write shop.receipts 30 10000
  expect 'logbroker_prefix_limit_bytes{prefix="shop."}' $((100 << 20))
  expect 'logbroker_prefix_bytes{prefix="shop."}' 300000 310000
  expect 'count(logbroker_prefix_bytes)' 3
}

archived_bytes() {
  local id
  id=$(logbroker topic describe "$1" -o json | jq -r .topicId)
  find "$work/archive" -type f -path "*/$id/*" -name '*.log' -printf '%s\n' | awk '{ bytes += $1 } END { print bytes + 0 }'
}

check_archive_reads() {
  expect 'sum(logbroker_archive_unarchived_bytes{topic="invoices"})' 0
  expect_near 'sum(logbroker_archive_stored_bytes{topic="invoices"})' 0 archived_bytes invoices

  # The first record of a partition of clicks is only in the archive by now.
  expect 'sum(logbroker_archive_cache_bytes)' 0
  logbroker --quiet consume clicks --partition 0 --count 1 > /dev/null
  expect 'sum(max_over_time(logbroker_archive_cache_bytes[1m]))' 500 "$(archived_bytes clicks)"
}

all_partitions() { logbroker cluster partitions -o json | jq '.partitions | length'; }

# The load has ended, because no producer could work now.
check_outages() {
  local partitions
  partitions=$(all_partitions)

  # A node notices a full disk only when a write fails, so retention must not free space meanwhile.
  logbroker --quiet topic alter orders --set retention.ms=-1 --yes
  logbroker --quiet topic alter clicks --set retention.ms=-1 --set local.retention.ms=-1 --yes
  on host3 "fallocate -l $(($(free_bytes host3) - (1 << 20))) /var/lib/logbroker/.filler"
  write uploads 30 100000 --timeout 5s 2> refused.err || echo "a leader on the full disk refused records"
  expect 'logbroker_disk_full{instance="host3:7080"}' 1
  expect 'logbroker_disk_full{instance!="host3:7080"}' 0
  on host3 'rm /var/lib/logbroker/.filler'

  on host3 'systemctl stop logbrokerd'
  on host2 'systemctl stop logbrokerd'
  expect 'sum(up{job="logbroker"})' 1
  expect logbroker_leaderless_partitions "$partitions"
  expect logbroker_controller_active 0
  expect logbroker_peer_heard 0
}
