#!/usr/bin/env bash
# Types the commands of docs/operations/running.md and changing-nodes.md as printed, section by section, on hosts in network namespaces, and shows what they answer.
# `run.sh dead` replaces a dead machine; `run.sh others` does the other changes of nodes. Without a word it does both.
# `run.sh repairs` restores, repairs and recovers data directories. All content is compared after each procedure.
set -euo pipefail
hosts_count=5
# shellcheck source=tests/integration/security/hosts.bash
source "$(dirname "$0")/../security/hosts.bash"
source "$root/tests/integration/operations/content.bash"
source "$root/tests/integration/operations/repairs.bash"
cd "$work"
records=${RECORDS:-3000}
export LOGBROKER_TIMEOUT=2m LOGBROKER__Node__Rack=west

# The commands below a heading: the lines of its blocks that are marked as bash.
printed() {
  awk -v heading="$1" '
    /^```/ { fence = $0 == "```bash" ? "bash" : fence ? "" : "other"; next }
    !fence && /^#+ / { title = $0; sub(/^#+ /, "", title); on = title == heading }
    on && fence == "bash"' "$root"/docs/operations/{running,changing-nodes}.md
}

# A broker is started on the host that it names, in place of the one that runs there.
type_command() {
  local node
  echo "\$ $1"
  if [[ $1 = logbrokerd* ]]; then
    node=$(grep -Po -- '--host host\K\d' <<< "$1")
    [ -z "${node_pids[$node]:-}" ] || stop_node "$node" TERM
    [ ! -f secret ] || cp -p secret "host$node"
    eval "start_node $node ${1#logbrokerd}"
  else
    eval "$1" < /dev/null || fail "it ended with $?"
  fi
}

type_section() {
  local commands command
  mapfile -t commands < <(printed "$1")
  [ "${#commands[@]}" -gt 0 ] || fail "the page has no commands under \"$1\""
  for command in "${commands[@]}"; do type_command "$command"; done
  [ "$1" = "A cluster" ] || content_is_unchanged "\"$1\""
}

write_orders() {
  logbroker topic create orders --partitions 6
  seq -f '%0100g' "$records" > expected
  logbroker produce orders expected
  logbroker consume orders --group billing --count 100 > /dev/null
  populate
}

orders_are_there() { logbroker consume orders | sort | cmp - expected || fail "records are lost or doubled $1"; }

# The lists of replicas that occur, each in order of id: "1,2,4" when all partitions are on these nodes.
placements() {
  logbroker cluster partitions -o jsonl | grep -Po '"replicaNodeIds": *\[\K[^]]*' | tr -d ' ' | while read -r list; do
    tr , '\n' <<< "$list" | sort -n | paste -sd ,
  done | sort -u | paste -sd ' '
}

all_are_on() { [ "$(placements)" = "$1" ] || fail "partitions are on $(placements), and not all on $1"; }

destroy() {
  local node
  for node in "$@"; do
    [ -z "${node_pids[$node]:-}" ] || stop_node "$node" KILL
    rm -r "host$node/data"
  done
}

three_nodes() {
  type_section "A cluster"
  until_healthy
  write_orders
}

dead_machine() {
  [ "$(printed "A dead machine" | wc -l)" -eq 3 ] || fail "the page does not replace a dead machine in three commands"
  destroy 3
  type_section "A dead machine"
  until_healthy
  all_are_on 1,2,4

  # Nothing can be written now unless node 4 votes. When it leads, it must have all the records.
  stop_node 1 KILL
  seq -f '%0100g' $((records + 1)) $((records + 600)) | tee -a expected | logbroker produce orders
  logbroker cluster drain 2 --wait
  orders_are_there "on node 4"
  pass "a dead machine is replaced in three commands, and another one may fail then"
}

other_changes() {
  type_section "A new machine"
  [[ $(placements) = *4* ]] || fail "the new machine has no replicas"
  type_section "A full machine"
  type_section "A new rack"
  ! placements | tr ' ' '\n' | grep -v 5 || fail "partitions on these nodes have no replica in the new rack"
  type_section "Removing a machine"
  until_healthy
  orders_are_there "after the changes"
  pass "a new machine, a full one, a new rack, and a machine removed"
  destroy 1 2 3 4 5

  start_node 1 --host host1 --insecure
  export LOGBROKER_SERVERS=host1:7070
  write_orders
  type_section "From one node to three"
  until_healthy
  all_are_on 1,2,3
  type_section "From three nodes to one"
  destroy 2 3
  until_healthy
  all_are_on 1
  orders_are_there "after one node became three, and one again"
  pass "one node to three, and back"
}

case ${1:-both} in
  dead) three_nodes; dead_machine ;;
  others) three_nodes; other_changes ;;
  repairs) three_nodes; repairs; destroy 1 2 3; single_node_repairs ;;
  both) three_nodes; dead_machine; destroy 1 2 4; three_nodes; other_changes ;;
  *) echo "usage: tests/integration/operations/run.sh [dead|others|repairs]" >&2; exit 2 ;;
esac
