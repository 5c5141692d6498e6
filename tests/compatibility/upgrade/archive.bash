# Sourced by format-2.sh: upgraded nodes have Archive:Url, and can go back until the first upload of an archived topic.
# shellcheck shell=bash
: "${logbroker:?}" "${work:?}" "${cluster:?}"

mkdir "$work/archive"
# shellcheck disable=SC2034 # released.bash reads it
new_settings=("LOGBROKER__Archive__Url=$work/archive" LOGBROKER__Archive__UploadInterval=200ms LOGBROKER__Storage__RetentionCheckInterval=200ms)

# until_archived TOPIC: its first partition has objects, and nothing that is not in them.
until_archived() {
  local deadline=$((SECONDS + 60))
  until "$logbroker" archive status "$1" | tee status | awk -F '\t' '$1 == "partitions" && $6 > 0 && $6 == $7 { found = 1 } END { exit !found }'; do
    [ "$SECONDS" -lt "$deadline" ] || fail "topic $1 was not archived: $(cat status)"
    sleep 0.2
  done
}

# The controller logs it.
is_archive_in_use() { grep -q 'feature archive is now in use' "$cluster"/node-?.log; }

# check_archive_is_refused NODE: that node runs the released version.
check_archive_is_refused() {
  ! "$logbroker" topic create history -c remote.storage.enable=true 2> archive.err || fail "a topic is archived beside a released node"
  pass "an archived topic is refused while node $1 runs the released version: $(head -n 1 archive.err)"
}

# Backups and an archived topic without records do not end the way back.
check_backups_are_stored() {
  until_archived stock
  "$logbroker" topic create history --partitions 1 -c remote.storage.enable=true -q
  pass "upgraded nodes store backups"
}

check_first_upload_ends_the_way_back() {
  local deadline=$((SECONDS + 60))
  ! is_archive_in_use || fail "the archive was in use before the first upload"
  seq 100 | "$RELEASED_CLI" produce history -q
  until_archived history
  until is_archive_in_use; do
    [ "$SECONDS" -lt "$deadline" ] || fail "the first upload did not use the feature"
    sleep 0.1
  done
  runs "$RELEASED_SERVER"
  # It exits at once if it knows that the feature's record is committed. Otherwise it starts, and the others refuse it.
  "$logbroker" dev restart 3 --dir "$cluster" > dev.out 2>&1 || true
  ! "$logbroker" cluster health --wait-healthy --timeout 5s || fail "a released node joined after the first upload"
  tail -n 2 "$cluster/node-3.log"
  replace_nodes "${logbrokerd:?}" 3
  "$RELEASED_CLI" consume history | diff <(seq 100) - || fail "the released SDK reads other records from the archived topic"
  "$logbroker" archive verify --read-records || fail "the archive is damaged"
  pass "after the first upload a released node cannot join, and continues when it is upgraded again"
}
