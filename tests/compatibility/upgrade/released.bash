# Sourced by latest.sh, after it sets `released` to a commit: builds that version, unless RELEASED_SERVER and RELEASED_CLI name its
# programs, and replaces the nodes of a local cluster.
# shellcheck shell=bash
# shellcheck source=tests/integration/smoke/broker.bash
source "$(dirname "${BASH_SOURCE[0]}")/../../integration/smoke/broker.bash"
export LOGBROKER_TIMEOUT=2m
cluster=$work/cluster
end_others() { "$logbroker" dev down --wipe --dir "$cluster" > /dev/null 2>&1 || true; }

if [ -z "${RELEASED_SERVER:-}" ] || [ -z "${RELEASED_CLI:-}" ]; then
  programs=$("$root/tests/compatibility/upgrade/build-release.sh" "$released")
  RELEASED_SERVER=$programs/server/logbrokerd
  RELEASED_CLI=$programs/cli/logbroker
fi

# Nodes start what this link names at that moment.
runs() { ln -sfn "$(dirname "$1")" "$work/current"; }

# Starts three nodes of the release.
start_released_nodes() {
  runs "$RELEASED_SERVER"
  eval "$("$logbroker" dev up --nodes 3 --dir "$cluster" --server-path "$work/current/logbrokerd" 2> dev.err)"
  [ -n "${LOGBROKER_SERVERS:-}" ] || fail "no cluster: $(cat dev.err)"
}

# True when a node of the cluster is a process of this program.
is_run() {
  local pid
  for pid in $(pgrep -f "logbrokerd .*$cluster/$2"); do
    [ "$(readlink "/proc/$pid/exe")" = "$(realpath "$1")" ] && return 0
  done
  return 1
}

replace_nodes() {
  local node server=$1
  runs "$server"
  shift
  for node in "$@"; do
    "$logbroker" dev restart "$node" --dir "$cluster" > dev.out 2>&1 || fail "node $node did not start: $(cat dev.out)"
    "$logbroker" cluster health --wait-healthy --timeout 60s > dev.out 2>&1 || fail "not healthy with node $node replaced: $(cat dev.out)"
    is_run "$server" "node-$node" || fail "node $node does not run $server"
  done
}
