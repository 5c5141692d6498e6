#!/usr/bin/env bash
# docs/guides/collectors.md: its commands, and Debian's syslog-ng with its configuration through a stop and a kill -9 of the broker.
set -euo pipefail
# shellcheck source=tests/integration/smoke/broker.bash
source "$(dirname "$0")/broker.bash"
tools=$root/artifacts/tools
# shellcheck source=tests/support/debian.bash
source "$root/tests/support/debian.bash"
fetch_debian syslog-ng-mod-http > /dev/null 2> "$work/apt.err"
lines=100000

block() { awk -v fence='```'"$1" '/^```/ { inside = ($0 == fence); next } inside' "$root/docs/guides/collectors.md"; }

broker_flags=(--grpc 127.0.0.1:0 --http 127.0.0.1:0 --kafka 127.0.0.1:0)
start_broker
http=$(sed -n 's|^LogBroker ready: .*http=\([^ ]*\).*|\1|p' "$work/broker.1.log")
broker_flags=(--grpc 127.0.0.1:0 --http "$http" --kafka 127.0.0.1:0)

logbroker_file=$logbroker
logbroker() { "$logbroker_file" "$@"; }
curl() { command curl -sS --noproxy '*' --fail-with-body "${@/#localhost:7080/$http}"; }
block sh > "$work/typed"
# shellcheck disable=SC1091
source "$work/typed" > "$work/typed.out" 2> "$work/typed.err"
grep -qxF "$(block json)" "$work/typed.out" || fail "the guide's commands printed: $(cat "$work/typed.out")"
pass "the guide's commands print what it shows"

# Only the file's path and the port differ from the guide. Debian's own syslog-ng.conf supplies the version.
{
  echo '@version: current'
  block conf | sed "s|/var/log/app.log|$work/app.log|; s|localhost:7080|$http|"
} > "$work/syslog-ng.conf"
touch "$work/app.log" "$work/syslog-ng.err"
unpacked=$tools/syslog-ng-mod-http/usr
libraries=("$unpacked"/lib/syslog-ng "$unpacked"/lib/*-linux-gnu)
modules=("$unpacked"/lib/syslog-ng/*/ /usr/lib/syslog-ng/*/)
joined() { local IFS=:; echo "$*"; }
PATH=$unpacked/sbin:$PATH:/usr/sbin LD_LIBRARY_PATH=$(joined "${libraries[@]}") no_proxy='*' syslog-ng --foreground --stderr --no-caps \
  --module-path "$(joined "${modules[@]}")" --cfgfile "$work/syslog-ng.conf" --persist-file "$work/syslog-ng.persist" \
  --pidfile "$work/syslog-ng.pid" --control "$work/syslog-ng.ctl" 2> "$work/syslog-ng.err" &
collector=$!
children+=("$collector")

until_true() {
  local deadline=$((SECONDS + 180))
  until "$@"; do
    kill -0 "$collector" || fail "syslog-ng has ended"
    [ "$SECONDS" -lt "$deadline" ] || fail "after three minutes still not: $*"
    sleep 0.1
  done
}
text() { seq -f 'line %.0f "quoted" Müller' "$1" "$2"; }
stored() { curl "localhost:7080/v1/topics/logs/records?from=$1" | jq -r '.value | fromjson? | .message // empty'; }
has_reached() { stored -1 | awk -v line="$1" '$2 >= line { found = 1 } END { exit !found }'; }
failures() { grep -c 'error sending HTTP request' "$work/syslog-ng.err" || true; }
has_failed_since() { [ "$(failures)" -gt "$1" ]; }

# interrupt FIRST LAST COMMAND: ends the broker while these lines are in flight, and starts it once syslog-ng has missed it.
interrupt() {
  local failed
  failed=$(failures)
  text "$1" $(($2 - 1)) >> "$work/app.log"
  until_true has_reached "$1"
  "$3"
  text "$2" "$2" >> "$work/app.log"
  until_true has_failed_since "$failed"
  start_broker
  until_true has_reached "$2"
}
interrupt 1 $((lines / 2)) stop_broker
interrupt $((lines / 2 + 1)) "$lines" kill_broker

stored start > "$work/stored"
awk '!seen[$0]++' "$work/stored" | cmp - <(text 1 "$lines") || fail "lines are missing, changed or out of order"
pass "syslog-ng delivers $lines lines in order through a stop and a kill -9, $(($(wc -l < "$work/stored") - lines)) of them twice"
