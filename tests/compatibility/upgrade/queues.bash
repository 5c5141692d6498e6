# Sourced by latest.sh, after clients.bash: queues of both versions keep their unfinished jobs through the upgrade and the way back.
# shellcheck shell=bash
: "${logbroker:?}" "${RELEASED_CLI:?}"

# leave_jobs QUEUE COMMAND: creates a queue with a finished job, a scheduled one, one that waits for its retry, and a ready one.
leave_jobs() {
  local queue=$1 command=$2
  "$command" queue create "$queue" --partitions 1 --backoff 1h -q
  "$command" produce "$queue" --delay 1h -q <<< scheduled
  printf '%s\n' finished retried | "$command" produce "$queue" -q
  timeout 120 "$command" queue work "$queue" -n 2 -q -- grep -qx finished 2> /dev/null || [ $? = 8 ] || fail "the worker of $queue failed"
  "$command" produce "$queue" -q <<< ready
}

# check_jobs QUEUE COMMAND NODES: the jobs of leave_jobs are there, and the settings of the queue can be changed.
check_jobs() {
  local queue=$1 command=$2 nodes=$3 got
  "$command" queue alter "$queue" --attempts $((RANDOM % 100 + 5)) --yes -q > /dev/null || fail "$nodes do not change $queue"
  got=$(timeout 120 "$command" queue work "$queue" -n 1 -q -- awk 1)
  [ "$got" = ready ] || fail "$queue delivered \"$got\" instead of its ready job on $nodes"
  got=$("$command" queue peek "$queue" -o json | grep -o 'scheduled\|retried\|finished' | sort -u | paste -sd ' ')
  [ "$got" = "retried scheduled" ] || fail "$queue has the unfinished jobs \"$got\" on $nodes"
  "$command" produce "$queue" -q <<< ready
  pass "the unfinished jobs of $queue are there on $nodes"
}

# An expiry time is ignored, and nothing is cancelled, while a node cannot read that.
check_no_expiry() {
  local got
  "$logbroker" queue create expiring --partitions 1 -q
  "$logbroker" produce expiring -H expires-at:1700000000 -q <<< late
  ! "$logbroker" queue cancel expiring --offset 0 --yes > /dev/null 2> refused.err || fail "nodes of both versions cancelled a job"
  grep -qi 'upgrade' refused.err || fail "the refusal to cancel names no way out: $(cat refused.err)"
  got=$(timeout 120 "$logbroker" queue work expiring -n 1 -q -- awk 1)
  [ "$got" = late ] || fail "nodes of both versions delivered \"$got\" instead of the job with an expiry time"
  pass "no job expires or is cancelled on nodes of both versions"
}
