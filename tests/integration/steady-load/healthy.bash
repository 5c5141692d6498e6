# Sourced by run.sh: watches a cluster under load in which nothing is wrong.
# shellcheck shell=bash
: "${work:?}" "${scrape_seconds:?}"
healthy_seconds=45
upload_seconds=5

# Both of the groups' clients commit this often.
commit_seconds=5

leaders() { logbroker cluster partitions -o json | jq -c '[.partitions[] | [.topic, .partition, .leaderNodeId, .leaderEpoch]] | sort'; }

has_preferred_leaders() {
  logbroker cluster partitions -o json \
    | jq -e 'all(.partitions[] | select(.topic != "__cluster_metadata"); .leaderNodeId == .replicaNodeIds[0])' > /dev/null
}

# Prometheus starts only when the new topics have their leaders, because their elections would count for an alert.
check_healthy_cluster() {
  local start before health alerts window
  eventually "every partition has its preferred leader" has_preferred_leaders
  start_prometheus
  start=$EPOCHSECONDS
  before=$(leaders)
  while [ "$EPOCHSECONDS" -lt $((start + healthy_seconds)) ]; do
    health=$(logbroker cluster health 2>&1) || wrong "health exited with $? after $((EPOCHSECONDS - start)) s: $health"
    sleep 2
  done
  window="[$((EPOCHSECONDS - start))s]"

  [ "$(leaders)" = "$before" ] || wrong "the leaders were $before, and are $(leaders)"
  expect "sum(changes(logbroker_leader_elections_total$window)) or vector(0)" 0

  # A rule that fails, or that was not loaded, is never pending either.
  [ "$(prometheus_api rules | jq '[.data.groups[].rules[] | select(.health == "ok")] | length')" \
    -eq "$(grep -c -- '- alert: ' "$work/workstation/home/alerts.yml")" ] || wrong "Prometheus does not evaluate every alert"
  alerts=$(query "count_over_time(ALERTS$window)")
  [ "$alerts" = '[]' ] || wrong "these alerts were pending or firing: $alerts"

  check_healthy_gauges "$window"

  # The load has caused the periodic work that it is meant to.
  expect 'count(logbroker_segments_deleted_total > 0)' 3
  expect 'count(logbroker_cleaner_records_removed_total > 0)' 3
}

# check_healthy_gauges WINDOW: every scrape in the window counts.
check_healthy_gauges() {
  local gauge
  for gauge in leaderless_partitions under_replicated_partitions quarantined_partitions damaged_replicas disk_full \
    archive_failing_partitions transactions_open transaction_oldest_seconds; do
    expect "max_over_time(logbroker_$gauge$1)" 0
  done
  expect "max_over_time(logbroker_queue_blocked_partitions{reason!=\"key\"}$1)" 0
  expect "min_over_time(logbroker_peer_heard$1)" 1
  expect 'count(logbroker_peer_heard)' 6
  expect "sum(max_over_time(logbroker_controller_active$1))" 1

  # All machines have this one's clock.
  expect "max_over_time(logbroker_clock_offset_seconds$1)" 0
  expect "min_over_time(logbroker_clock_offset_seconds$1)" 0

  # Work that is kept up with is no older than its period and a few seconds, however long the load has run.
  expect "max_over_time(logbroker_replication_lag_seconds$1)" 0 1
  expect "max_over_time(logbroker_archive_unarchived_age_seconds$1)" 0 $((upload_seconds + 5))
  expect "max_over_time(logbroker_queue_oldest_ready_seconds$1)" 0 5
  expect "max_over_time(logbroker_consumer_group_lag_seconds$1)" 0 $((commit_seconds + 5))

  # The load is below 400 KB a second.
  expect "max_over_time(logbroker_produce_queue_bytes$1)" 0 400000
  expect 'sum(logbroker_consumer_group_members{group="billing"})' 1
  expect 'sum(logbroker_consumer_group_members{group="analytics"})' 1
  expect 'max(logbroker_queue_workers{queue="mail"})' 1
}
