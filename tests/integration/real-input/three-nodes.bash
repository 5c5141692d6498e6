# Sourced by run.sh: three brokers of `logbroker dev`, of which the leader of a partition is killed.
# shellcheck shell=bash
data_directories=()
cluster=$work/cluster
end_others() { "$logbroker" dev down --wipe --dir "$cluster" > /dev/null 2>&1 || true; }

brokers_up() {
  eval "$("$logbroker" dev up --nodes 3 --dir "$cluster" --server-path "$logbrokerd" 2> dev.err)"
  [ -n "${LOGBROKER_SERVERS:-}" ] || fail "no cluster: $(cat dev.err)"
}

# The node that leads a partition of the topic; waits until one does.
leader_of() {
  local leader=0 waited=0
  until [ "$leader" -gt 0 ]; do
    waited=$((waited + 1))
    [ "$waited" -lt 120 ] || fail "partition $1 has had no leader for a minute"
    [ "$waited" -eq 1 ] || sleep 0.5
    leader=$("$logbroker" topic describe packages 2>/dev/null |
      awk -F '\t' -v p="$1" '$1 == "partitions" && $2 == p { leader = $3 } END { print leader + 0 }')
  done
  echo "$leader"
}

# kill -9 of the leader of a partition; it comes back when another one leads, and the next kill waits until all replicas have everything.
kill_leader() {
  local old new=0
  old=$(leader_of "$1")
  "$logbroker" dev kill "$old" --dir "$cluster" > dev.out 2>&1 || fail "node $old was not killed: $(cat dev.out)"
  for _ in {1..100}; do
    new=$(leader_of "$1") || fail "partition $1 lost its leader"
    [ "$new" -eq "$old" ] || break
    sleep 0.2
  done
  [ "$new" -ne "$old" ] || fail "node $old was killed and is still said to lead partition $1"
  echo "node $new leads partition $1 instead of node $old"
  "$logbroker" dev restart "$old" --dir "$cluster" > dev.out 2>&1 || fail "node $old did not start again: $(cat dev.out)"
  "$logbroker" cluster health --wait-healthy > dev.out 2>&1 || fail "the cluster did not become healthy: $(cat dev.out)"
}

brokers_down() {
  "$logbroker" cluster health --wait-healthy > dev.out 2>&1 || fail "not healthy at the end: $(cat dev.out)"
  "$logbroker" dev down --dir "$cluster" > dev.out 2>&1 || fail "the nodes did not stop: $(cat dev.out)"
  mapfile -t data_directories < <(find "$cluster" -name meta.json -printf '%h\n' | sort)
  [ "${#data_directories[@]}" -eq 3 ] || fail "${#data_directories[@]} data directories"
}
