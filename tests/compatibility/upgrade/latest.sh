#!/usr/bin/env bash
# latest.sh [COMMIT]: a rolling upgrade from the latest release, 0.5.0, or from another one with format 5, and back. Its features are in use
# on old, mixed, new and again old nodes. Each version also starts on the journal that a killed node of the other version left.
set -euo pipefail
released=${1:-f52c5ee7}
# shellcheck source=tests/compatibility/upgrade/released.bash
source "$(dirname "$0")/released.bash"
# shellcheck source=tests/compatibility/upgrade/clients.bash
source "$(dirname "$0")/clients.bash"
# shellcheck source=tests/compatibility/upgrade/features.bash
source "$(dirname "$0")/features.bash"

# The topic "checked" enforces a schema, and the group "even" reads it through a stored filter.
check_enforcement_and_filter() {
  local nodes=$1 version got
  for version in old new; do
    ! "${cli[$version]}" produce checked <<< '{"n":"text"}' 2> refused.err || fail "$nodes took a record that does not fit its schema"
    grep -q 'does not fit' refused.err || fail "the refusal by $nodes names no reason: $(cat refused.err)"
    number=$((number + 2))
    printf '{"n":%d,"even":%s}\n' $((number - 1)) false "$number" true | "${cli[$version]}" produce checked -q
    got=$(timeout 120 "${cli[$version]}" consume checked --group even --filter 'value.even = true' -n 1 -q)
    [ "$got" = "{\"n\":$number,\"even\":true}" ] || fail "the $version member of the filtered group got \"$got\" from $nodes"
  done
  pass "an enforced schema and a filtered group work on $nodes"
}

# replace_killed_node SERVER NODE
replace_killed_node() {
  write_until_journaled
  "$logbroker" dev kill "$2" --dir "$cluster" > dev.out 2>&1 || fail "node $2 was not killed: $(cat dev.out)"
  replace_nodes "$1" "$2"
}

check() {
  check_clients "$1"
  check_features "$1"
  check_enforcement_and_filter "$1"
  check_journaled_records "$1"
}

cd "$work"
# Nodes of both versions then write and read snapshots of the metadata.
export LOGBROKER__Storage__MetadataSnapshotBytes=1KiB
start_released_cluster
number=0
"$RELEASED_CLI" topic create wide --partitions 24
"$RELEASED_CLI" topic create checked --partitions 1 -c schema.content.validation=true
"$RELEASED_CLI" schema register checked-value - --type json <<< '{"type":"object","properties":{"n":{"type":"integer"}}}'
write_until_journaled

start_clients
check "released nodes"
replace_killed_node "$logbrokerd" 1
replace_nodes "$logbrokerd" 2
check "nodes of both versions"
replace_nodes "$logbrokerd" 3
check "upgraded nodes"
replace_killed_node "$RELEASED_SERVER" 3
replace_nodes "$RELEASED_SERVER" 2 1
check "downgraded nodes"
stop_clients
stop_and_verify_nodes
