#!/usr/bin/env bash
# A rolling upgrade from 0.2.0 (format 4), and back, with the features that it has in use on old, mixed, new and again old nodes.
set -euo pipefail
released=71ac9a8c
# shellcheck source=tests/compatibility/upgrade/released.bash
source "$(dirname "$0")/released.bash"
# shellcheck source=tests/compatibility/upgrade/clients.bash
source "$(dirname "$0")/clients.bash"
# shellcheck source=tests/compatibility/upgrade/features.bash
source "$(dirname "$0")/features.bash"

# The released version refuses a node that crashed with a journal, and takes it after a start and a clean stop of the new one.
check_journal() {
  local status=0
  "$logbroker" topic create wide --partitions 24
  write_until_journaled
  "$logbroker" dev kill 1 --dir "$cluster" > dev.out 2>&1 || fail "node 1 was not killed: $(cat dev.out)"
  timeout 60 "$RELEASED_SERVER" --data-dir "$cluster/node-1" --grpc 127.0.0.1:0 --http 127.0.0.1:0 > refusal.out 2>&1 || status=$?
  if [ "$status" -ne 78 ] || ! grep -q 'format version 5, this program reads up to 4' refusal.out; then
    fail "the released version ended with $status on a directory with a journal: $(cat refusal.out)"
  fi
  replace_nodes "$logbrokerd" 1
  pass "the released version refuses a directory whose journal must be replayed"
}

check() {
  check_clients "$1"
  check_features "$1"
}

cd "$work"
start_released_cluster
start_clients
check "released nodes"
replace_nodes "$logbrokerd" 1 2
check "nodes of both versions"
replace_nodes "$logbrokerd" 3
check "upgraded nodes"
check_journal
replace_nodes "$RELEASED_SERVER" 3 2 1
check_journaled_records "the downgraded nodes"
check "downgraded nodes"
stop_clients
stop_and_verify_nodes
