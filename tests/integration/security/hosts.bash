# Sourced by a script: starts it again in a network of its own, which ends with it. It has host1 to host3, or as many as hosts_count says.
# shellcheck shell=bash
PATH=$PATH:/usr/sbin
if [ -z "${IN_OWN_NETWORK:-}" ]; then
  own=(unshare --net --mount)
  [ "$(id -u)" -eq 0 ] || own+=(--map-root-user)
  if ! "${own[@]}" ip link add probe type veth 2> /dev/null; then
    echo "SKIP: network namespaces cannot be made here; that needs iproute2, and root or user namespaces"
    exit 0
  fi
  IN_OWN_NETWORK=1 exec "${own[@]}" bash "$0" "$@"
fi

# shellcheck source=tests/integration/smoke/broker.bash
source "$(dirname "${BASH_SOURCE[0]}")/../smoke/broker.bash"
PATH=$(dirname "$logbroker"):$PATH
export LOGBROKER_TIMEOUT=30s LOGBROKER__Storage__DiskLowWatermark=1% LOGBROKER__Groups__OffsetsPartitions=3
export LOGBROKER__Groups__InitialRebalanceDelay=0
nodes=1@host1,2@host2,3@host3
node_pids=()

mount -t tmpfs none /run
ip link set lo up
ip link add switch up type bridge
ip address add 10.18.0.100/24 dev switch
echo "127.0.0.1 localhost $(hostname)" > /run/hosts
for node in $(seq "${hosts_count:-3}"); do
  ip netns add "host$node"
  ip link add "port$node" up master switch type veth peer name eth0 netns "host$node"
  ip -n "host$node" address add "10.18.0.$node/24" dev eth0
  ip -n "host$node" link set eth0 up
  ip -n "host$node" link set lo up
  echo "10.18.0.$node host$node" >> /run/hosts
  mkdir "$work/host$node"
  ln -s ../certs "$work/host$node/certs"
done
mount --bind /run/hosts /etc/hosts

# eventually WHAT COMMAND…
eventually() {
  local end=$((SECONDS + 60))
  until "${@:2}"; do
    [ "$SECONDS" -lt "$end" ] || fail "after a minute still not: $1"
    sleep 0.1
  done
}

until_healthy() { logbroker cluster health --wait-healthy --timeout 60s > health.out 2>&1 || fail "not healthy: $(cat health.out)"; }

# start_node N FLAGS…
start_node() {
  : > "$work/node-$1.out"
  (cd "$work/host$1" && exec ip netns exec "host$1" "$logbrokerd" "${@:2}") > "$work/node-$1.out" 2>> "$work/node-$1.err" &
  node_pids[$1]=$!
  eventually "node $1 is ready" grep -q '^LogBroker ready: ' "$work/node-$1.out"
}

# start_secured_cluster PASSWORD: the cluster that security.md starts from, with the flags that it prints for node 1.
start_secured_cluster() {
  local node flags
  logbroker certs create --nodes "$nodes"
  for node in 1 2 3; do
    read -r -a flags < <(grep '^logbrokerd --node-id 1 ' "$root/docs/operations/security.md" \
      | sed -E "s/^logbrokerd//; s/(--node-id |--host host|node-)1/\\1$node/g")
    start_node "$node" "${flags[@]}"
  done
  logbroker profile set admin -s host1:7070,host2:7070,host3:7070 --tls-dir certs/admin
  logbroker user set shop --password-stdin <<< "$1"
  logbroker acl allow shop --producer --consumer --topic orders --group billing
  logbroker topic create orders
  until_healthy
}

# stop_node N SIGNAL
stop_node() {
  kill "-$2" "${node_pids[$1]}" 2> /dev/null || true
  wait "${node_pids[$1]}" 2> /dev/null || true
  unset "node_pids[$1]"
}

restart_node() {
  stop_node "$1" TERM
  start_node "$@"
  until_healthy
}

end_others() { for node in "${!node_pids[@]}"; do stop_node "$node" KILL; done; }
