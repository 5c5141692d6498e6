# Sourced by format-2.sh: the first queue needs all nodes upgraded, and then delivers the records that the released version wrote.
# shellcheck shell=bash
: "${logbroker:?}"

# check_queue_is_refused NODE: that node runs the released version.
check_queue_is_refused() {
  local server servers topic
  IFS=, read -r -a servers <<< "$LOGBROKER_SERVERS"
  for server in "${servers[@]}"; do
    for topic in stock mail; do
      ! "$logbroker" queue create audit --topic "$topic" -s "$server" 2> queue.err || fail "a queue was created beside a released node"
      # The released node has no queue service at all, so the command line names it by its address.
      grep -qE "node ($1|at ${servers[$1 - 1]})\b" queue.err || fail "the refusal by $server does not name node $1: $(cat queue.err)"
    done
  done
  "$logbroker" topic list --internal > topics
  ! grep -E '^(mail|stock\.dead|__share_group_state)' topics || fail "a refused queue left a topic behind"
  pass "a queue is refused while node $1 runs the released version"
}

check_queue_delivers_old_records() {
  "$logbroker" queue create audit --topic stock -q
  timeout 120 "$logbroker" queue work audit -n "$(wc -l < table)" -q -- awk 1 > worked
  cut -f 2 table | diff - <(sort -n worked) || fail "the queue did not deliver each old record once"
  "$logbroker" queue describe audit > described
  grep -qx $'unfinished\t0' described || fail "the queue has unfinished records: $(cat described)"
  pass "after the upgrade, a queue delivers the records of both versions"
}
