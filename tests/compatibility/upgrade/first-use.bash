# Sourced by latest.sh, after clients.bash: features are used for the first time while the cluster has both versions. A node of the release
# waits for the controller to mark them in the metadata, and this version does not.
# shellcheck shell=bash
: "${logbroker:?}" "${logbrokerd:?}" "${cluster:?}" "${cli[old]:?}"

# lead NODE PARTITION...
lead() {
  local partition
  for partition in "${@:2}"; do
    "$logbroker" cluster transfer-leader "$partition" --to "$1" > change.out 2>&1 || fail "node $1 does not lead: $(cat change.out)"
  done
}

# check_first_use old|new old|new: the versions of nodes 2 and 3, which get the requests, and of node 1, the controller. Uses a cluster of
# its own. Leaders return to their preferred nodes, so each request goes to three partitions, of which node 1 can lead only one.
check_first_use() (
  local command=${cli[$1]} servers kafka record partition group got
  export LOGBROKER__Groups__OffsetsPartitions=3 LOGBROKER__Groups__InitialRebalanceDelay=0
  start_released_nodes
  if [ "$1" = old ]; then replace_nodes "$logbrokerd" 1; else replace_nodes "$logbrokerd" 2 3; fi
  IFS=, read -r -a servers <<< "$LOGBROKER_SERVERS"
  export LOGBROKER_SERVERS=${servers[1]}
  kafka=127.0.0.1:$((${LOGBROKER_SERVERS##*:} + 3))

  "$command" topic create first --partitions 3 -q
  "$command" topic create plain --partitions 1 -q
  echo plain | "$command" produce plain -q
  "$command" consume plain --group native -n 1 -q > /dev/null # creates the offsets topic
  lead 2 {first,__consumer_offsets}/{0,1,2}
  lead 1 __cluster_metadata/0
  ! grep 'is now in use' "$cluster"/node-?.log || fail "a feature was used too early"

  record=$(printf '%01000d' 0) # a short one would not be compressed
  for partition in 0 1 2; do
    "$command" produce first --partition "$partition" --compression lz4 -q <<< "$record"
  done
  for group in a b c; do
    got=$(timeout 120 kcat -q -b "$kafka" -X auto.offset.reset=earliest -c 3 -G "$group" first | paste -sd ' ')
    [ "$got" = "$record $record $record" ] || fail "the classic group $group got \"$got\""
  done
  "$command" queue create worker --topic first -q
  got=$(timeout 120 "$command" queue work worker -n 3 -q -- awk 1 | paste -sd ' ')
  [ "$got" = "$record $record $record" ] || fail "the queue delivered \"$got\""
  if [ "$1" = old ]; then
    for got in codecs classic-groups; do
      grep -q "feature $got is now in use" "$cluster/node-1.log" || fail "the new controller has not marked $got"
    done
  fi

  "$logbroker" dev down --wipe --dir "$cluster" > dev.out 2>&1 || fail "the nodes did not stop: $(cat dev.out)"
  pass "lz4, a classic group and a queue are first used through the $1 version under a controller of the $2 version"
)
