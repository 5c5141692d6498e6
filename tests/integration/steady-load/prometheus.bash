# Sourced by run.sh: runs Prometheus with the package's configuration and alerts, and compares what it has scraped with known values.
# shellcheck shell=bash
: "${root:?}" "${work:?}" "${tools:?}"
monitoring=/usr/share/logbroker/monitoring
scrape_seconds=3

# The shipped configuration with its lines for TLS. A second job has the partitions' offsets, and nothing that an alert uses.
start_prometheus() {
  local home=$work/workstation/home
  on workstation "cp $monitoring/* ."
  sed -i -E "s/_interval: 15s/_interval: ${scrape_seconds}s/; s/\"127.0.0.1:7080\"/host1:7080, host2:7080, host3:7080/
    s/# (scheme|tls_config|basic_auth):/\\1:/; s|/etc/prometheus/logbroker-ca.crt|certs/ca.crt|
    s|/etc/prometheus/logbroker-password|prometheus.password|" "$home/prometheus.yml"
  {
    sed -n '/job_name/,$ { s/job_name: .*/job_name: offsets/; p }' "$home/prometheus.yml"
    echo '    metrics_path: /metrics/detail'
    echo '    metric_relabel_configs: [{ source_labels: [__name__], regex: logbroker_topic_partition_high_watermark, action: keep }]'
  } > offsets.yml
  cat offsets.yml >> "$home/prometheus.yml"
  enter workstation "$tools/prometheus/usr/bin/prometheus" --config.file prometheus.yml --storage.tsdb.path tsdb \
    --web.listen-address 127.0.0.1:9090 --log.level warn 2> prometheus.err &
  children+=("$!")
  eventually "Prometheus scrapes all nodes" is_within 'sum(up)' 6 6
}

prometheus_api() { curl -fs --noproxy '*' "http://127.0.0.1:9090/api/v1/$1" "${@:2}"; }

# query EXPRESSION [TIME]: prints the series as a JSON array.
query() { prometheus_api query --data-urlencode "query=$1" --data "time=${2:-}" | jq -c .data.result; }

# is_within EXPRESSION LOW HIGH: succeeds if there is a series, and all are in the range. Sets `seen`.
is_within() {
  seen=$(query "$1") || seen='no response'
  jq -e "length > 0 and all(.[].value[1] | tonumber; $2 <= . and . <= $3)" <<< "$seen" &> /dev/null
}

# compare EXPRESSION COMMAND...: waits until the expression is in the range "LOW HIGH" that the command prints. It waits because
# Prometheus shows a change only after a scrape, or after two if another node has to report it.
compare() {
  local end=$((SECONDS + 30)) range low high
  grep -oE '[a-z_]+' <<< "$1" >> "$work/compared"
  while true; do
    range=$("${@:2}")
    read -r low high <<< "$range"
    ! is_within "$1" "$low" "$high" || return 0
    [ "$SECONDS" -lt "$end" ] || break
    sleep 0.5
  done
  wrong "$1 should be from $low to $high, but is $seen"
}

# expect EXPRESSION LOW [HIGH]
expect() { compare "$1" echo "$2" "${3:-$2}"; }

# expect_near EXPRESSION TOLERANCE COMMAND...: for a value that changes between a scrape and its measurement by the command.
expect_near() { compare "$1" range_around "${@:2}"; }

range_around() {
  local value
  value=$("${@:2}")
  echo $((value - $1)) $((value + $1))
}

# expect_age SELECTOR FROM UNTIL: the largest of these ages counts from a moment between the two Unix times. An age that stays near 0 would
# do that too for a moment, so it must have reached 10 seconds. Ages are whole seconds, and a node measures them within a scrape's time.
expect_age() { expect "min(timestamp($1) - ($1 >= 10))" $(($2 - scrape_seconds - 1)) $(($3 + 3)); }

check_all_gauges_compared() {
  local gauge gauges
  mapfile -t gauges < <(grep -E '\| (gauge|up-down counter) \|' "$root/docs/reference/metrics.md" | grep -oE '(logbroker|dotnet)_\w+' \
    | grep -owhFf - "$work"/workstation/home/{alerts.yml,dashboard.json} | sort -u)
  [ "${#gauges[@]}" -gt 0 ] || fail "the alerts and the dashboard use no gauge of metrics.md"
  for gauge in "${gauges[@]}"; do
    grep -qx "$gauge" "$work/compared" || wrong "an alert or the dashboard uses $gauge: compare it in tests/integration/steady-load"
  done
  echo "the alerts and the dashboard use ${#gauges[@]} gauges"
}
