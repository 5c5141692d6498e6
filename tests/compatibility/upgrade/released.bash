# Sourced by the upgrade scripts, after they set `released` to a commit: builds that version, unless RELEASED_SERVER and RELEASED_CLI name its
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
released_directory=$(dirname "$RELEASED_SERVER")

# NAME=VALUE for the environment of upgraded nodes only, because a node refuses a setting that it does not know.
new_settings=()

# Nodes start what this link names at that moment.
runs() {
  local setting
  if [ "$1" = "$RELEASED_SERVER" ]; then
    ln -sfn "$released_directory" "$work/current"
    unset "${new_settings[@]%%=*}"
  else
    ln -sfn "$(dirname "$1")" "$work/current"
    for setting in "${new_settings[@]}"; do export "${setting?}"; done
  fi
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
