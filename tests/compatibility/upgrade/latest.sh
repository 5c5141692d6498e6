#!/usr/bin/env bash
# latest.sh [COMMIT]: a rolling upgrade from the latest release, and back. Its features are in use on old, mixed, new and again old nodes.
# Each version also starts on the journal that a killed node of the other left, and a node of each version gets a flipped bit while the
# cluster is mixed.
# Guarantee: Planned changes lose nothing
set -euo pipefail
released=${1:-bbcba223}
# shellcheck source=tests/compatibility/upgrade/released.bash
source "$(dirname "$0")/released.bash"
# shellcheck source=tests/compatibility/upgrade/clients.bash
source "$(dirname "$0")/clients.bash"
# shellcheck source=tests/compatibility/upgrade/features.bash
source "$(dirname "$0")/features.bash"
# shellcheck source=tests/compatibility/upgrade/first-use.bash
source "$(dirname "$0")/first-use.bash"
# shellcheck source=tests/compatibility/upgrade/defaults.bash
source "$(dirname "$0")/defaults.bash"
# shellcheck source=tests/compatibility/upgrade/queues.bash
source "$(dirname "$0")/queues.bash"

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

# check_flipped_bit SERVER NODE RECORD: damages a record in a sealed segment of a node that runs this program, and lets a consumer read it
# there.
check_flipped_bit() {
  local server=$1 node=$2 record=$3 directory segment at deadline
  directory=$(echo "$cluster/node-$node"/topics/sealed~*/0)
  segment=$(grep -la "$record" "$directory"/*.log)
  at=$(grep -abo "$record" "$segment" | cut -d : -f 1)
  printf s | dd of="$segment" bs=1 seek="$at" conv=notrunc status=none # "r" and "s" differ in one bit
  replace_nodes "$server" "$node"
  "$logbroker" cluster transfer-leader sealed/0 --to "$node" > change.out 2>&1 || fail "node $node does not lead: $(cat change.out)"

  "$logbroker" consume sealed -q > sealed.read 2> read.out || fail "the read failed: $(cat read.out)"
  ! grep -q ^secord sealed.read || fail "node $node served the damaged record"
  deadline=$((SECONDS + 120))
  until grep -qsa "$record" "$directory"/*.log; do
    [ "$SECONDS" -lt "$deadline" ] || fail "node $node did not get $record again: $(tail -n 5 "$cluster/node-$node.log")"
    sleep 0.2
  done
  "$logbroker" cluster health --wait-healthy --timeout 60s > dev.out 2>&1 || fail "not healthy after the damage: $(cat dev.out)"
  "$logbroker" cluster transfer-leader sealed/0 --to "$node" > change.out 2>&1 || fail "node $node does not lead: $(cat change.out)"
  check_sealed_records "node $node"
  pass "no record is lost to a flipped bit on node $node while the cluster has both versions"
}

check_sealed_records() {
  "$RELEASED_CLI" consume sealed -q | cmp - sealed.written || fail "the topic \"sealed\" differs on $1"
}

check() {
  check_clients "$1"
  check_features "$1"
  check_enforcement_and_filter "$1"
  check_journaled_records "$1"
  check_sealed_records "$1"
}

cd "$work"
check_first_use old new
check_first_use new old
check_defaults

# Nodes of both versions then write and read snapshots of the metadata.
export LOGBROKER__Storage__MetadataSnapshotBytes=1KiB
start_released_cluster
number=0
"$RELEASED_CLI" topic create wide --partitions 24
"$RELEASED_CLI" topic create checked --partitions 1 -c schema.content.validation=true
"$RELEASED_CLI" schema register checked-value - --type json <<< '{"type":"object","properties":{"n":{"type":"integer"}}}'
"$RELEASED_CLI" topic create sealed --partitions 1 -c segment.bytes=65536
seq -f "record-%05.0f-$(printf '%080d' 0)" 4000 > sealed.written
split -l 200 --filter "$(printf %q "$RELEASED_CLI") produce sealed -q" sealed.written
write_until_journaled

start_clients
check "released nodes"
leave_jobs of-old "$RELEASED_CLI"
replace_killed_node "$logbrokerd" 1
check_flipped_bit "$logbrokerd" 1 record-00100
replace_nodes "$logbrokerd" 2
check_flipped_bit "$RELEASED_SERVER" 3 record-01500
check "nodes of both versions"
check_no_expiry
replace_nodes "$logbrokerd" 3
check "upgraded nodes"
check_jobs of-old "$logbroker" "upgraded nodes"
leave_jobs of-new "$logbroker"
replace_killed_node "$RELEASED_SERVER" 3
replace_nodes "$RELEASED_SERVER" 2 1
check "downgraded nodes"
check_jobs of-old "$RELEASED_CLI" "downgraded nodes"
check_jobs of-new "$RELEASED_CLI" "downgraded nodes"
stop_clients
stop_and_verify_nodes
