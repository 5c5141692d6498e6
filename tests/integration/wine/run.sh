#!/usr/bin/env bash
# Runs the Windows programs in Wine: the README's first steps, text in a console, segment rolls, retention, and a kill during writes.
#   run.sh PACKAGES    a directory with the archive of `packaging/build.sh win-x64`
set -euo pipefail
root=$(cd "$(dirname "$0")/../../.." && pwd)
archives=("$(realpath "${1:?usage: run.sh PACKAGES}")"/logbroker-*-win-x64.tar.gz)
# shellcheck source=tests/support/leash.bash
source "$root/tests/support/leash.bash"
hold_on_leash

pass() { echo "PASS: $*"; }
fail() { echo "FAIL: $*" >&2 && exit 1; }

[ -f "${archives[0]}" ] || fail "$1 has no archive for Windows; make it with packaging/build.sh win-x64"
command -v wine > /dev/null || fail "Wine is missing; install the packages wine and wine64"
work=$(mktemp -d)
# A user's folder may have spaces and any letters in its name (rabbitmq/rabbitmq-server#493).
folder="$work/Grüße Привет (x64)"
mkdir "$folder"
cd "$folder"
export WINEPREFIX=$work/wine WINEDEBUG=-all LC_ALL=C.UTF-8
unset DISPLAY

clean_up() {
  local status=$?
  [ "$status" -eq 0 ] || tail -n 20 ./*.log >&2 || true
  # This ends only the programs of WINEPREFIX.
  wineserver -k || true
  wineserver -w
  rm -rf "$work"
}
trap clean_up EXIT
trap 'exit 130' INT TERM

logbroker() { wine logbroker/logbroker.exe "$@"; }

# in_console 'ARGUMENT...': runs the command line on a terminal, which Wine presents to it as a console.
in_console() { script --quiet --return --command "stty rows 24 cols 120; wine logbroker/logbroker.exe $1" /dev/null; }

# wait_until WHAT COMMAND...
wait_until() {
  local deadline=$((SECONDS + 180))
  until "${@:2}"; do
    kill -0 "$broker" 2> /dev/null || fail "the broker exited before $1"
    [ "$SECONDS" -lt "$deadline" ] || fail "timed out waiting until $1"
    sleep 0.2
  done
}

# A restart keeps the gRPC port, so that a running producer finds the broker again.
start_broker() {
  : > broker.log
  wine logbroker/logbrokerd.exe --grpc "${address:-127.0.0.1:0}" --http 127.0.0.1:0 --kafka 127.0.0.1:0 \
    --storage:retentioncheckinterval 1s > broker.log 2>&1 &
  broker=$!
  wait_until "it was ready" grep -q '^LogBroker ready: ' broker.log
  address=$(address_of grpc)
  export LOGBROKER_SERVERS=$address
}

# The broker writes its log in the console's code page, not in UTF-8.
address_of() { LC_ALL=C sed -n "s/^LogBroker ready:.* $1=\([0-9.:]*\).*/\1/p" broker.log; }
segments_of() { find data -path "*/topics/$1~*" -name '*.log' | wc -l; }
has_segments() { [ "$(segments_of "$1")" -ge "$2" ]; }
has_fewer_segments() { ! has_segments "$@"; }

first_steps() {
  logbroker topic create orders --partitions 4
  echo hello | logbroker produce orders
  [ "$(logbroker consume orders)" = hello ] || fail "the command line did not read the record"
  [ "$(kcat -C -b "$(address_of kafka)" -t orders -e -q)" = hello ] || fail "kcat did not read the record"
  curl -fsSL -H 'Accept: text/html' -o page.html "http://$(address_of http)/"
  grep -q '<title>' page.html || fail "the web console has no page"
  pass "the README's first steps"
}

console_text() {
  logbroker topic create text --partitions 1
  echo 'Grüße,Привет' | logbroker produce text
  [ "$(logbroker consume text)" = 'Grüße,Привет' ] || fail "a pipe did not get the record's bytes"
  in_console 'consume text' > stdout.log
  grep -q 'Grüße,Привет' stdout.log || fail "the console garbled a record"
  ! in_console 'consume text --timeout Grüße' > stderr.log || fail "an invalid timeout was accepted"
  grep -q Grüße stderr.log || fail "the console garbled an error"
  pass "text outside ASCII, in a pipe and in a console"
}

kill_during_writes() {
  seq -f '%0500.0f' 20000 > records
  logbroker topic create numbers --partitions 1 --config segment.bytes=1048576
  # The second half waits for the kill, so the producer cannot finish before it.
  mkfifo killed
  { head -n 10000 records && cat killed && tail -n 10000 records; } | logbroker produce numbers --rate 2k/s &
  local producer=$!
  wait_until "the log rolled twice" has_segments numbers 3
  kill -9 "$broker"
  wait "$broker" 2> /dev/null || true
  : > killed
  start_broker
  wait "$producer" || fail "the producer failed"
  logbroker consume numbers | cmp - records || fail "the records differ after the kill"
  pass "20,000 records in $(segments_of numbers) segments, once and in order through a kill"
}

# On Windows, Kafka exits when it deletes a segment (KAFKA-1194) or a topic (KAFKA-6203), because their files are open.
deletions() {
  logbroker topic alter numbers --set retention.bytes=2097152 --yes
  wait_until "retention deleted the old segments" has_fewer_segments numbers 6
  logbroker consume numbers > retained
  [ -s retained ] || fail "retention deleted every record"
  tail -n "$(wc -l < retained)" records | cmp - retained || fail "the retained records are not the newest"
  pass "retention deletes segments that have been read"

  logbroker topic delete numbers --yes
  logbroker topic create numbers --partitions 1
  echo again | logbroker produce numbers
  [ "$(logbroker consume numbers)" = again ] || fail "the topic that was created again does not have its one record"
  pass "a topic is deleted and created again"
}

tar -xf "${archives[0]}"
# Without the overrides, Wine offers to download Mono and Gecko.
WINEDLLOVERRIDES='mscoree,mshtml=' wineboot --init > wine.log 2>&1
start_broker
first_steps
console_text
kill_during_writes
deletions
