# Sourced by latest.sh: the command lines of both versions write and read the topic "orders" throughout, and use the table
# "stock" at each check.
# shellcheck shell=bash
: "${logbroker:?}" "${work:?}" "${RELEASED_CLI:?}"

declare -A cli=([old]=$RELEASED_CLI [new]=$logbroker) producer consumer
checks=0

# Prints numbered records until the file `stop` exists.
records() {
  local last=0
  while [ -d "$work" ] && [ ! -e stop ]; do
    seq -f "$1-%.0f" $((last + 1)) $((last + 50))
    last=$((last + 50))
    sleep 0.1
  done
}

start_clients() {
  local version
  for version in old new; do
    records "$version" | tee "$version.sent" | "${cli[$version]}" produce orders > /dev/null 2> "$version-producer.err" &
    producer[$version]=$!
    "${cli[$version]}" consume orders --follow > "$version.received" 2> "$version-consumer.err" &
    consumer[$version]=$!
    children+=("${producer[$version]}" "${consumer[$version]}")
  done
}

# until_received VERSION COUNT
until_received() {
  local deadline=$((SECONDS + 120))
  until [ "$(wc -l < "$1.received")" -ge "$2" ]; do
    kill -0 "${consumer[$1]}" 2> /dev/null || fail "the $1 consumer ended"
    [ "$SECONDS" -lt "$deadline" ] || fail "the $1 consumer received $(wc -l < "$1.received") records of $2"
    sleep 0.1
  done
}

check_clients() {
  local nodes=$1 version got
  for version in old new; do
    checks=$((checks + 1))
    printf 'key-%02d\t%d\n' "$checks" "$checks" | tee -a table | "${cli[$version]}" produce stock -K '\t' -q
    got=$("${cli[$version]}" table get stock key-01 --linearizable | cut -f 2)
    [ "$got" = 1 ] || fail "the $version command line got \"$got\" for key-01 from $nodes"
    "${cli[$version]}" table scan stock --linearizable | cut -f 1,2 | diff table - || fail "the $version scan differs on $nodes"
    got=$(timeout 120 "${cli[$version]}" consume stock --group audit -n 1 -q)
    [ "$got" = "$checks" ] || fail "the $version group member resumed at \"$got\" instead of $checks on $nodes"
    until_received "$version" "$(cat ./*.sent | wc -l)"
  done
  pass "both command lines produce, consume, read a table and resume a group on $nodes"
}

# Ends the producers, and checks that every record is there once.
stop_clients() {
  local version
  touch stop
  for version in old new; do
    wait "${producer[$version]}" || fail "the $version producer failed"
  done
  children=("${consumer[@]}")
  sort ./*.sent > expected
  for version in old new; do
    until_received "$version" "$(wc -l < expected)"
    sort "$version.received" | cmp - expected || fail "the $version consumer did not receive each record once"
  done
  "$logbroker" consume orders | sort | cmp - expected || fail "the topic does not hold each record once"
  pass "$(wc -l < expected) records, none lost, none twice"
}
