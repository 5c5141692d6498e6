# Sourced by run.sh: the procedures of backup.md, damaged-data.md, troubleshooting.md and recovery.md that handle a node's files.
# shellcheck shell=bash

start_member() {
  start_node "$1" --node-id "$1" --host "host$1" --cluster 1@host1:7071,2@host2:7071,3@host3:7071 --peer-secret-file secret --insecure
}

# while_stopped 'NODE...' COMMAND...: runs the command in the directory of each node.
while_stopped() {
  local node
  for node in $1; do stop_node "$node" TERM; done
  for node in $1; do (cd "host$node" && "${@:2}"); done
  for node in $1; do start_member "$node"; done
}

back_up() { rm -rf backup && cp -a data backup && logbroker storage verify backup > /dev/null; }
restore() { rm -r data && cp -a backup data; }
restore_with_all() { restore && touch data/restored.signal; }
delete_what_may_go() { rm -rf data/tables && find data \( -name '*.index' -o -name '*.timeindex' -o -name '*.words' \) -delete; }

check() {
  until_healthy
  content_is_unchanged "$1"
  orders_are_there "after $1"
  pass "$1"
}

# Only as the leader does a node show what it has.
check_on_node_3() {
  local topic
  until_healthy
  for topic in payments prices jobs; do logbroker cluster transfer-leader "$topic/0" --to 3; done
  check "$1"
}

names_the_recovery() { [[ $(logbroker cluster status) = *'logbroker cluster recover-partition payments/0'* ]]; }

repairs() {
  local node
  for node in 1 2 3; do
    logbroker cluster safe-to-stop "$node" --wait
    while_stopped "$node" delete_what_may_go
    until_healthy
  done
  check "a rolling restart without the files that may be deleted"
  while_stopped '1 2 3' back_up
  check "a backup of all nodes"
  while_stopped 3 restore
  check_on_node_3 "the restore of one node"
  while_stopped 3 rm -r data/state
  check_on_node_3 "a lost state store"
  while_stopped 3 rm -r data
  check_on_node_3 "a lost disk"
  while_stopped '1 2 3' restore_with_all
  check "the restore of all nodes"

  logbroker cluster reassign --topic payments --to 2,3 --apply --wait
  while_stopped 3 rm -r data
  eventually "cluster status names the recovery" names_the_recovery
  logbroker cluster recover-partition payments/0
  names_the_recovery || fail "the plan has changed the partition"
  logbroker cluster recover-partition --all --apply
  logbroker cluster moves --wait
  check_on_node_3 "the recovery of a partition"

  destroy 1 2
  while_stopped 3 logbroker storage recover data --lost 1,2 --apply
  eventually "the survivor serves" logbroker topic describe payments
  start_member 1
  start_member 2
  logbroker cluster moves --wait
  check "the recovery from a lost majority"
}

single_node_repairs() {
  local procedure
  start_node 1 --host host1 --insecure
  export LOGBROKER_SERVERS=host1:7070
  write_orders
  for procedure in back_up restore delete_what_may_go 'rm -r data/state'; do
    stop_node 1 TERM
    (cd host1 && $procedure)
    start_node 1 --host host1 --insecure
    check "$procedure on a single node"
  done
}
