#!/usr/bin/env bash
# Holds packaging/monitoring against Prometheus' own tool: the rules, their unit tests, every query of the dashboard, and the pages of
# a real broker. MonitoringTests holds the names of metrics and labels. Takes promtool from PATH, or else out of Debian's package.
set -euo pipefail
# shellcheck source=tests/integration/smoke/broker.bash
source "$(dirname "$0")/../smoke/broker.bash"
monitoring=$root/packaging/monitoring

# The package is unpacked, not installed: that would start a Prometheus.
fetch_promtool() (
  command -v apt-get > /dev/null || fail "promtool is not on PATH, and there is no apt-get to fetch Debian's package prometheus"
  mkdir "$work/package" && cd "$work/package"
  apt-get download prometheus || { apt-get update && apt-get download prometheus; }
  dpkg-deb --fsys-tarfile prometheus_*.deb | tar -x ./usr/bin/promtool
  mkdir -p "$(dirname "$promtool")"
  mv usr/bin/promtool "$promtool"
)

promtool=$(command -v promtool || echo "$root/artifacts/tools/promtool")
[ -x "$promtool" ] || fetch_promtool > "$work/fetch.err" 2>&1

"$promtool" check config "$monitoring/prometheus.yml"
"$promtool" check rules --lint-fatal "$monitoring/alerts.yml"
pass "the configuration and the rules are valid"

cases=$root/tests/integration/monitoring/alerts.test.yml
for alert in $(sed -n 's/^ *- alert: //p' "$monitoring/alerts.yml"); do
  grep -q -- "- alertname: $alert\$" "$cases" || fail "$alert has no case in $cases"
done
"$promtool" test rules "$cases"
pass "each alert is silent while all is well, and fires with its text"

# A string of JSON is one of YAML too, so each query becomes a rule as it stands.
{
  printf 'groups:\n  - name: dashboard\n    rules:\n'
  sed -n 's/^ *"expr": \(".*"\),\{0,1\}$/\1/p' "$monitoring/dashboard.json" | sed 's/\$__rate_interval/1m/g' \
    | awk '{ printf "      - record: query%d\n        expr: %s\n", NR, $0 }'
} > "$work/queries.yml"
queries=$(grep -o '"expr"' "$monitoring/dashboard.json" | wc -l)
"$promtool" check rules "$work/queries.yml" | tee "$work/queries.out"
grep -q "SUCCESS: $queries rules found" "$work/queries.out" || fail "not all $queries queries were found: each needs a line of its own"
pass "all $queries queries of the dashboard parse"

broker_flags=(--grpc 127.0.0.1:0 --http 127.0.0.1:0 --kafka 127.0.0.1:0 --groups:offsetspartitions 1)
start_broker
http=$(sed -n 's/^LogBroker ready: .*http=\([^ ]*\).*/\1/p' "$work/broker.1.log")
"$logbroker" topic create orders > /dev/null
seq 10 | "$logbroker" produce orders
"$logbroker" consume orders --group billing --count 10 > /dev/null
for page in metrics metrics/detail; do
  curl --silent --show-error --fail --noproxy '*' "http://$http/$page" > "$work/page"
  grep -q '^logbroker_produce_records_total' "$work/page" || fail "/$page does not show what was produced"
  # 3 is for advice on names. The metrics of .NET keep the names that the runtime gives them.
  "$promtool" check metrics < "$work/page" > "$work/advice" 2>&1 || [ $? -eq 3 ] || fail "/$page: $(cat "$work/advice")"
  ! grep -v '^dotnet_' "$work/advice" || fail "promtool has advice on /$page"
done
stop_broker
pass "promtool reads /metrics and /metrics/detail, and has no advice on the broker's own names"
