# Sourced by latest.sh, after first-use.bash: month-old records that only the nodes' TopicDefaults keep survive an upgrade and a downgrade.
# shellcheck shell=bash
: "${logbroker:?}" "${logbrokerd:?}" "${cluster:?}" "${work:?}" "${RELEASED_SERVER:?}"

# Builds a library that sets a process's wall clock back by 30 days.
build_month_ago() {
  cc -shared -fPIC -o "$work/month-ago.so" -x c - << 'END'
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *now)
{
    long result = syscall(SYS_clock_gettime, clock, now);
    now->tv_sec -= clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE ? 30 * 24 * 3600 : 0;
    return result;
}
END
}

until_empty() {
  local deadline=$((SECONDS + 120)) left
  until left=$("$logbroker" consume "$1" -q 2> /dev/null) && [ -z "$left" ]; do
    [ "$SECONDS" -lt "$deadline" ] || fail "retention has not emptied the topic $1"
    sleep 0.2
  done
}

# check_old_records NODE: lets the node lead, and waits until its retention has deleted a record of another topic.
check_old_records() {
  lead "$1" ledger/0 expiring/0
  echo record | "$logbroker" produce expiring -q
  until_empty expiring
  "$logbroker" consume ledger -q | cmp - <(seq 300) || fail "node $1 has deleted month-old records"
}

check_defaults() (
  local node
  export LOGBROKER__TopicDefaults__RetentionTime=-1 LOGBROKER__Storage__ClockJumpHold=0 LOGBROKER__Storage__RetentionCheckInterval=200ms
  build_month_ago
  LD_PRELOAD=$work/month-ago.so start_released_nodes
  "$logbroker" topic create ledger --partitions 1 -q
  "$logbroker" topic create expiring --partitions 1 -c retention.ms=1 -q
  seq 300 | LD_PRELOAD=$work/month-ago.so "$logbroker" produce ledger -q
  "$logbroker" dev down --dir "$cluster" > dev.out 2>&1 || fail "the nodes did not stop: $(cat dev.out)"
  start_released_nodes

  for node in 1 2 3; do
    ! "$logbroker" cluster config set retention.ms=1d --yes > change.out 2>&1 || fail "a default was set before node $node was upgraded"
    replace_nodes "$logbrokerd" "$node"
    check_old_records "$node"
  done
  for node in 3 2 1; do
    replace_nodes "$RELEASED_SERVER" "$node"
    check_old_records "$node"
  done

  # The records are old enough for the built-in retention.
  "$logbroker" topic alter ledger --set retention.ms=604800000 --yes > change.out 2>&1 || fail "no retention: $(cat change.out)"
  until_empty ledger
  "$logbroker" dev down --wipe --dir "$cluster" > dev.out 2>&1 || fail "the nodes did not stop: $(cat dev.out)"
  pass "month-old records that the nodes' defaults keep survive each step of an upgrade and a downgrade"
)
