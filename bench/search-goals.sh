#!/usr/bin/env bash
# Measures the speed goals of queries, the index and decoding: search-goals.sh [MB]. The large topic has MB millions of bytes (default 10000),
# and the small one a tenth. Times are medians of three runs of the command line, including its startup. Needs a Release build, curl, GNU dd, and
# 1.6 times MB in TMPDIR, which must be on a disk: a cold search begins without the log and the index in the page cache.
set -euo pipefail
# shellcheck source=tests/integration/smoke/broker.bash
source "$(dirname "$0")/../tests/integration/smoke/broker.bash"
megabytes=${1:-10000}
[[ $megabytes =~ ^[1-9][0-9]{2,}$ ]] || fail "MB is '$megabytes'; it must be a whole number from 100"
cd "$work"
broker_flags=(--grpc 127.0.0.1:0 --http 127.0.0.1:0 --kafka "" --registry 127.0.0.1:0)
# With the default of 15 s a short producer would end before the index is built beside it.
export LOGBROKER__Storage__CleanerInterval=200ms
start_broker

# An order takes about 161 bytes of the log. The small topic is whole repetitions of at most a million different orders.
small_orders=$((megabytes * 100000 / 161))
small_copies=$(((small_orders + 999999) / 1000000))
awk -v orders=$((small_orders / small_copies)) 'BEGIN {
  srand(1); split("new paid packed shipped delivered", state); split("Berlin Lyon Porto Leeds Turin Malmo Ghent", city)
  for (i = 0; i < orders; i++) {
    customer = int(rand() * 100000)
    printf "customer-%d\t{\"id\":%d,\"state\":\"%s\",\"customer\":{\"name\":\"Customer %d\",\"city\":\"%s\"},\"items\":[{\"sku\":\"S-%06d\",\"count\":%d}],\"total\":%.2f}\n",
      customer, 10000000 + i, state[1 + i % 5], customer, city[1 + i % 7], rand() * 1000000, 1 + i % 3, rand() * 1000
  }
}' > orders
printf '%s\t%s\n' customer-100007 \
  '{"id":47110815,"state":"paid","customer":{"name":"Customer 100007","city":"Trieste"},"items":[{"sku":"S-000001","count":1}],"total":1234.50}' > rare
cat > order.avsc <<'END'
{"type": "record", "name": "Order", "fields": [
  {"name": "id", "type": "long"}, {"name": "state", "type": "string"},
  {"name": "customer", "type": {"type": "record", "name": "Customer", "fields": [{"name": "name", "type": "string"}, {"name": "city", "type": "string"}]}},
  {"name": "items", "type": {"type": "array", "items":
    {"type": "record", "name": "Item", "fields": [{"name": "sku", "type": "string"}, {"name": "count", "type": "int"}]}}},
  {"name": "total", "type": "double"}]}
END

create() { "$logbroker" topic create "$1" --partitions 4 --config durability=memory --config "search.index=$2" --quiet; }

# fill TOPIC COPIES [OPTION...]: the rare order is among the oldest, so that it is not in the end of the log, which has no index.
fill() {
  local copy
  { cat rare; for ((copy = 0; copy < $2; copy++)); do cat orders; done; } | "$logbroker" produce "$1" -K '\t' --compression none --quiet "${@:3}"
}

log_bytes() { "$logbroker" topic describe "$1" -o json | grep -o '"sizeBytes": *[0-9]*' | awk -F: '{ sum += $2 } END { printf "%.0f", sum }'; }

index_bytes() { find data/topics/"$1"~* -name '*.words' -printf '%s\n' | awk '{ sum += $1 } END { printf "%.0f", sum }'; }

# The search is cut short, because a scan would compete with the indexing.
until_indexed() {
  local waited=0
  until timeout "$((1 + waited / 20))" "$logbroker" search "$1" --query absentword 2> search.err \
    && grep -q 'index skipped' search.err && ! grep -q 'not indexed yet' search.err; do
    ((++waited < 300)) || fail "topic $1 was not indexed in time"
    sleep 3
  done
}

seconds() {
  local began=$EPOCHREALTIME
  "$@"
  echo "$began $EPOCHREALTIME" | awk '{ print $2 - $1 }'
}

median() { sort -n "$1" | awk 'NR == 2'; }

find_rare() {
  local found
  found=$("$logbroker" search "$@" --format %k 2> search.err)
  [ "$found" = customer-100007 ] || fail "'$*' found '${found:0:100}'"
}

# The kernel keeps the pages that the broker has mapped, so the broker is restarted first.
cold() {
  local topic=$1
  : > rounds
  for _ in 1 2 3; do
    stop_broker
    evict "$topic"
    start_broker
    until_loaded
    evict "$topic"
    seconds find_rare "$@" >> rounds
  done
}

evict() {
  sync -f data
  find data/topics/"$1"~* -type f -exec dd if={} iflag=nocache count=0 status=none \;
}

# The broker compares the index with the log at startup, and reads nothing more once it is done.
until_loaded() {
  local before=
  until [ "$before" = "$(grep '^read_bytes' "/proc/$broker_pid/io")" ]; do
    before=$(grep '^read_bytes' "/proc/$broker_pid/io")
    sleep 1
  done
  find_rare warm-up --query 'trieste or value.id:47110815'
}

# report WHAT NUMERATOR DENOMINATOR UNIT GOAL
report() { awk -v what="$1" -v a="$2" -v b="$3" -v unit="$4" -v goal="$5" 'BEGIN { printf "%-52s %10.3f %10.3f %-3s %8.3f  %s\n", what, a, b, unit, a / b, goal }'; }

mb() { awk -v bytes="$1" 'BEGIN { print bytes / 1e6 }'; }

create warm-up true
fill warm-up 0
create small true
fill small "$small_copies"
create large true
fill large $((10 * small_copies))
until_indexed small
until_indexed large
echo "$(($(log_bytes large) / 1000000)) MB and $(($(log_bytes small) / 1000000)) MB in four partitions each, $(nproc) cores"
printf '%-52s %10s %10s %-3s %8s  %s\n' 'a / b' a b '' ratio goal
report 'index / log' "$(mb "$(index_bytes large)")" "$(mb "$(log_bytes large)")" MB 'at most 0.12'

cold large --query '*Trieste*'
scan=$(median rounds)
for query in trieste value.id:47110815; do
  cold large --query "$query"
  large=$(median rounds)
  cold small --query "$query"
  report "cold: scan / $query" "$scan" "$large" s 'at least 50 for 10 GB'
  report "cold: $query in large / small" "$large" "$(median rounds)" s 'at most 2'
done

"$logbroker" search large --query berlin --newest --count 100 > /dev/null 2> search.err
echo "the newest 100 of a common word: $(head -n 1 search.err)"
"$logbroker" topic delete large small --yes --quiet

# Producers: alone, to an indexed topic, and to a plain topic while another one is indexed.
for _ in 1 2 3; do
  create plain false
  create indexed true
  create beside false
  seconds fill plain "$small_copies" >> alone
  sync -f data
  seconds fill indexed "$small_copies" >> indexing
  "$logbroker" topic delete indexed --yes --quiet
  sync -f data
  "$logbroker" topic alter plain --set search.index=true --yes --quiet
  seconds fill beside "$small_copies" >> nearby
  "$logbroker" topic delete plain beside --yes --quiet
  sync -f data
done
report 'produce: alone / to an indexed topic' "$(median alone)" "$(median indexing)" s 'at least 0.8'
report 'produce: alone / while another topic is indexed' "$(median alone)" "$(median nearby)" s 'about 1'

# The same orders as JSON and as Avro, in the page cache, and a condition that must look at each of them.
create json false
fill json "$small_copies"
for _ in 1 2 3; do seconds find_rare json --where 'value.total > 1000' >> parsed; done
create avro false
registry=$(sed -n 's/^LogBroker ready: .*registry=\([^ ]*\).*/\1/p' "broker.$broker_starts.log")
curl --silent --show-error --fail --output /dev/null --header 'Content-Type: application/json' \
  --data "{\"schema\": \"$(tr -d '\n' < order.avsc | sed 's/"/\\"/g')\"}" "http://$registry/subjects/avro-value/versions"
fill avro "$small_copies" --schema avro-value
for _ in 1 2 3; do seconds find_rare avro --query 'value.total > 1000' >> decoded; done
report 'value.total > 1000: in JSON / in Avro' "$(median parsed)" "$(median decoded)" s 'at least 0.3'
stop_broker
