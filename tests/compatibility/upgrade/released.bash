# Sourced by the upgrade scripts, after they set `released` to a commit: builds that version, unless RELEASED_SERVER and RELEASED_CLI name its
# programs, and replaces the nodes of a local cluster.
# shellcheck shell=bash
# shellcheck source=tests/integration/smoke/broker.bash
source "$(dirname "${BASH_SOURCE[0]}")/../../integration/smoke/broker.bash"
export LOGBROKER_TIMEOUT=2m
cluster=$work/cluster
end_others() { "$logbroker" dev down --wipe --dir "$cluster" > /dev/null 2>&1 || true; }

if [ -z "${RELEASED_SERVER:-}" ] || [ -z "${RELEASED_CLI:-}" ]; then
  if ! git -C "$root" cat-file -e "$released^{commit}" 2>/dev/null; then
    echo "SKIP: commit $released is not in this clone; \`git fetch --unshallow\` brings it"
    exit 0
  fi
  mkdir "$work/released"
  git -C "$root" archive "$released" | tar -x -C "$work/released"
  printf '<Solution><Project Path="%s" /><Project Path="%s" /></Solution>\n' \
    broker/LogBroker.Server/LogBroker.Server.csproj client/LogBroker.Cli/LogBroker.Cli.csproj > "$work/released/programs.slnx"
  dotnet build "$work/released/programs.slnx" -c Release --nologo -v quiet -p:RunAnalyzers=false -p:Precompiled=false >&2
  RELEASED_SERVER=$work/released/broker/LogBroker.Server/bin/Release/net10.0/logbrokerd
  RELEASED_CLI=$work/released/client/LogBroker.Cli/bin/Release/net10.0/logbroker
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
