# Sourced by run.sh: the rolling restart of running.md. It trusts no "in sync" of the broker, and compares the ends of the logs instead.
# shellcheck shell=bash
: "${root:?}" "${work:?}"

# A replica is current if it has every record that was committed this long ago. In sync means two seconds. The rest is for the time that
# a scrape and the command line take.
current_seconds=8

# Few records, which the slow link needs at least 15 s for. It stays slow until the cluster is healthy.
backlog_records=300
backlog_record_bytes=100000
slow_link=16mbit

# manual_command NAME NODE: runs `logbroker cluster NAME` with the arguments that the manual gives it.
manual_command() {
  local command
  command=$(sed -n '/^## A rolling restart/,/^## /p' "$root/docs/operations/running.md" | grep -m 1 -oP "logbroker cluster $1[^\`]*") \
    || fail "the manual's rolling restart has no \"cluster $1\""
  on workstation "${command/ N / $2 } --timeout 3m" > manual.out 2>&1 || fail "$command: $(cat manual.out)"
}

# Prints "TOPIC/PARTITION OFFSET" for each replica of the node. It is read on the machine, so that a slow link does not delay it.
log_ends() {
  local admin=$work/workstation/home/certs/admin
  ip netns exec "host$1" curl -fsS --noproxy '*' --cacert "$admin/ca.crt" --cert "$admin/tls.crt" --key "$admin/tls.key" \
    "https://host$1:7080/metrics/detail" \
    | sed -nE 's|^logbroker_topic_partition_log_end_offset\{topic="([^"]+)",partition="([0-9]+)"\}|\1/\2|p'
}

# expect_current WHEN NODE...
expect_current() {
  local time=$((EPOCHSECONDS - current_seconds)) node lacks
  for node in "${@:2}"; do log_ends "$node" > "ends.$node"; done
  query 'max by (topic, partition) (max_over_time(logbroker_topic_partition_high_watermark[5m]))' "$time" \
    | jq -r '.[] | "\(.metric.topic)/\(.metric.partition) \(.value[1])"' > committed
  grep -q '^orders/0 [1-9]' committed || fail "Prometheus has no committed offsets"
  for node in "${@:2}"; do
    lacks=$(awk 'FILENAME != "committed" { end[$1] = $2; next } end[$1] < $2 { printf " %d records of %s;", $2 - end[$1], $1 }' \
      "ends.$node" committed)
    [ -z "$lacks" ] || wrong "$1, node $node lacks what was committed $current_seconds s before:$lacks"
  done
}

check_rolling_restart() {
  local node stopped others background=()
  logbroker --quiet topic create uploads
  for node in 1 2 3; do
    mapfile -t others < <(seq 3 | grep -vx "$node")
    manual_command safe-to-stop "$node"
    expect_current "when it is safe to stop node $node" "${others[@]}"
    stopped=("$EPOCHSECONDS")
    on "host$node" 'systemctl stop logbrokerd'
    stopped+=("$EPOCHSECONDS")

    # Both other nodes must acknowledge this, after all earlier records.
    write uploads 3 10 --timeout 10s || wrong "without node $node, a partition took no record for 10 s"
    if [ "$node" -eq 1 ]; then
      fall_behind "${stopped[@]}"
    fi

    on "host$node" 'systemctl start logbrokerd'
    if [ "$node" -eq 1 ]; then
      check_lag_while_copying "${stopped[0]}" &
      background+=("$!")
    fi

    manual_command health "$node"
    expect_current "when the cluster is healthy after the restart of node $node" 1 2 3
    if [ "$node" -eq 1 ]; then
      tc qdisc delete dev port1 root
    fi
  done
  wait "${background[@]}"
}

# fall_behind FROM UNTIL: node 1 has stopped between these times.
fall_behind() {
  write uploads "$backlog_records" "$backlog_record_bytes"
  tc qdisc add dev port1 root tbf rate "$slow_link" burst 128kb latency 100ms

  expect 'up{job="logbroker", instance="host1:7080"}' 0
  expect 'sum(logbroker_peer_heard{peer="1"})' 0
  expect 'sum(logbroker_peer_heard{peer!="1"})' 2
  expect 'sum(logbroker_under_replicated_partitions)' "$(all_partitions)"
  expect logbroker_leaderless_partitions 0
  expect_age 'logbroker_replication_lag_seconds{peer="1"}' "$1" "$2"
  expect 'logbroker_replication_lag_seconds{peer!="1"}' 0 1
}

# check_lag_while_copying STOPPED: the oldest record that node 1 lacks is from its absence, and no younger than the backlog.
check_lag_while_copying() {
  expect 'sum(logbroker_peer_heard{peer="1"})' 2
  expect_age 'logbroker_replication_lag_seconds{peer="1"}' "$1" "${until:?}"
}
