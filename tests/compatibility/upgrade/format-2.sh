#!/usr/bin/env bash
# A rolling upgrade from 0.1.0 (format 2), and back. The command lines of both versions produce and consume throughout. On old, mixed, new
# and again old nodes, each of them also writes and reads a table, and resumes a group from the offset that the other one committed.
set -euo pipefail
released=f2ab7338
# shellcheck source=tests/compatibility/upgrade/released.bash
source "$(dirname "$0")/released.bash"
# shellcheck source=tests/compatibility/upgrade/queues.bash
source "$(dirname "$0")/queues.bash"
# shellcheck source=tests/compatibility/upgrade/archive.bash
source "$(dirname "$0")/archive.bash"
# shellcheck source=tests/compatibility/upgrade/clients.bash
source "$(dirname "$0")/clients.bash"

# Prints a record, and once it is in the log, a line without a key.
good_then_bad_line() {
  local deadline=$((SECONDS + 60))
  printf 'key\taborted\n'
  until [[ "$("$logbroker" consume payments --isolation uncommitted)" == *aborted* ]] || [ "$SECONDS" -ge "$deadline" ]; do
    sleep 0.1
  done
  echo "no key"
}

cd "$work"
runs "$RELEASED_SERVER"
eval "$("$logbroker" dev up --nodes 3 --dir "$cluster" --server-path "$work/current/logbrokerd" 2> dev.err)"
[ -n "${LOGBROKER_SERVERS:-}" ] || fail "no cluster: $(cat dev.err)"
"$RELEASED_CLI" topic create orders --partitions 3
"$RELEASED_CLI" topic create stock --partitions 1 -c cleanup.policy=compact
# A reassignment raises the data directories to format 2.
for voters in 1,2 1,2,3; do
  "$RELEASED_CLI" cluster reassign --topic orders --partition 0 --to "$voters" --apply --wait > /dev/null
done
grep -q '"formatVersion": *2' "$cluster"/node-?/meta.json || fail "no data directory has format 2"

start_clients
check_clients "released nodes"
replace_nodes "$logbrokerd" 1 2
check_clients "nodes of both versions"
check_queue_is_refused 3
check_archive_is_refused 3
replace_nodes "$logbrokerd" 3
check_clients "upgraded nodes"
check_backups_are_stored
replace_nodes "$RELEASED_SERVER" 3 2 1
check_clients "downgraded nodes"

stop_clients

# The first transaction and the first upload need all nodes upgraded, and end the way back.
"$logbroker" topic create payments --partitions 1
replace_nodes "$logbrokerd" 1 2
! echo early | "$logbroker" produce payments --atomic --timeout 3s 2> early.err || fail "a transaction began beside a released node"
replace_nodes "$logbrokerd" 3
check_first_upload_ends_the_way_back
echo first | "$logbroker" produce payments --atomic -q
! good_then_bad_line | "$logbroker" produce payments --atomic -K '\t' 2> aborted.err || fail "no abort"
[[ "$("$logbroker" consume payments --isolation uncommitted)" == *aborted* ]] || fail "the aborted record is not in the log"
echo last | "$logbroker" produce payments --atomic -q
[ "$(timeout 60 "$RELEASED_CLI" consume payments | paste -sd ' ')" = "first last" ] || fail "the released SDK reads other than committed records"
pass "transactions wait for the last upgrade, and the released SDK reads only what they commit"
check_queue_delivers_old_records

"$logbroker" dev down --dir "$cluster" > dev.out 2>&1 || fail "the nodes did not stop: $(cat dev.out)"
for directory in "$cluster"/node-?; do
  ! compgen -G "$directory/state.damaged-*" || fail "a version could not read the state store of $directory"
  grep -q '"formatVersion": *4' "$directory/meta.json" || fail "$directory does not have format 4"
  "$logbroker" storage verify "$directory" || fail "damage in $directory"
done
