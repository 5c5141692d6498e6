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
"$logbroker" topic create wide --partitions 24
check_new_journal_is_refused 1 4
replace_nodes "$RELEASED_SERVER" 3 2 1
check_journaled_records "the downgraded nodes"
check "downgraded nodes"
stop_clients
stop_and_verify_nodes
