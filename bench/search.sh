#!/usr/bin/env bash
# How fast search is: search.sh [MILLIONS [CODEC]]. Writes ten million orders in JSON to four partitions, and finds the one that differs from all
# others in five ways. Each way runs three times; the line shows the median run of `logbroker search`, from the start of the program to its end.
# The log is in the page cache. MB are millions of bytes of the log as it is stored. Needs a Release build, and 2 GB in TMPDIR.
# search.sh --goals [MB] measures queries, the index and decoding instead: see search-goals.sh.
set -euo pipefail
[ "${1:-}" != --goals ] || exec "$(dirname "$0")/search-goals.sh" "${@:2}"
# shellcheck source=tests/integration/smoke/broker.bash
source "$(dirname "$0")/../tests/integration/smoke/broker.bash"
millions=${1:-10}
codec=${2:-none}
[[ $millions =~ ^[1-9][0-9]*$ ]] || fail "MILLIONS is '$millions'; it must be a whole number from 1"
cd "$work"
broker_flags=(--grpc 127.0.0.1:0 --http 127.0.0.1:0 --kafka "")
start_broker
"$logbroker" topic create orders --partitions 4 --config durability=memory --quiet

# A million different orders, again and again. The one that is looked for replaces the last.
awk 'BEGIN {
  srand(1); split("new paid packed shipped delivered", state); split("Berlin Lyon Porto Leeds Turin Malmo Ghent", city)
  for (i = 0; i < 1000000; i++) {
    customer = int(rand() * 100000)
    printf "customer-%d\t{\"id\":%d,\"state\":\"%s\",\"customer\":{\"name\":\"Customer %d\",\"city\":\"%s\"},\"items\":[{\"sku\":\"S-%06d\",\"count\":%d}],\"total\":%.2f}\n",
      customer, 10000000 + i, state[1 + i % 5], customer, city[1 + i % 7], rand() * 1000000, 1 + i % 3, rand() * 1000
  }
}' > million
{
  for ((i = 1; i < millions; i++)); do cat million; done
  head -n -1 million
  printf '%s\t%s\n' customer-100007 \
    '{"id":47110815,"state":"paid","customer":{"name":"Customer 100007","city":"Trieste"},"items":[{"sku":"S-000001","count":1}],"total":1234.50}'
} | "$logbroker" produce orders -K '\t' --compression "$codec" --quiet
rm million
# Bytes that wait to be written would have the kernel work beside the search.
sync data/topics/orders~*/*/*.log
bytes=$("$logbroker" topic describe orders -o json | grep -o '"sizeBytes": *[0-9]*' | awk -F: '{ sum += $2 } END { printf "%.0f", sum }')
echo "$millions million records, $((bytes / 1000000)) MB, compression $codec, $(nproc) cores"

broker_ticks() { awk '{ print $14 + $15 }' "/proc/$broker_pid/stat"; }

measure() {
  local round ticks began found
  for round in 1 2 3; do
    ticks=$(broker_ticks)
    began=$EPOCHREALTIME
    found=$("$logbroker" search orders "$@" --format %k 2> search.err)
    echo "$began $EPOCHREALTIME $(($(broker_ticks) - ticks))" | awk '{ print $2 - $1, $3 }'
    [ "$found" = customer-100007 ] || fail "round $round of '$*' found '${found:0:100}'"
  done > rounds
  sort -n rounds | awk -v what="$*" -v bytes="$bytes" -v hertz="$(getconf CLK_TCK)" \
    'NR == 2 { printf "%-40s %8.2f %8.0f %16.2f\n", what, $1, bytes / 1e6 / $1, $2 / hertz / (bytes / 1e9) }'
}

printf '%-40s %8s %8s %16s\n' search seconds MB/s 'broker CPU s/GB'
measure Trieste
measure --ignore-case trieste
measure --where 'key = customer-100007'
measure --where 'value.id = 47110815'
measure --where 'value.total > 1000'
stop_broker
