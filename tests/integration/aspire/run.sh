#!/usr/bin/env bash
# A real Aspire AppHost: it starts brokers from the server's package and the order service beside them. Prints PASS and FAIL lines.
# usage: tests/integration/aspire/run.sh [DIRECTORY]     with the package logbrokerd in it; without one, the server is packed first
set -euo pipefail
root=$(cd "$(dirname "$0")/../../.." && pwd)
# shellcheck source=tests/support/leash.bash
source "$root/tests/support/leash.bash"
hold_on_leash
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

fail() { echo "FAIL aspire: $*"; exit 1; }
quietly() { "$@" > "$work/log" 2>&1 || { tail -n 20 "$work/log"; fail "$*"; }; }

# With NO_BUILD the solution is built already.
dependencies=()
[ -z "${NO_BUILD:-}" ] || dependencies=(-p:BuildProjectReferences=false)
feed=$(realpath "${1:-$work/feed}")
[ $# -gt 0 ] || quietly dotnet pack "$root/broker/LogBroker.Server" -c Release -o "$feed" ${NO_BUILD:+--no-build}
package=$(find "$feed" -maxdepth 1 -name 'logbrokerd.[0-9]*.nupkg' | sort -V | tail -n 1)
[ -n "$package" ] || fail "$feed has no package logbrokerd"
version=$(basename "$package" .nupkg)
quietly dotnet build "$root/tests/integration/aspire" -c Release -p:RunAnalyzers=false "${dependencies[@]}"

# Nothing here asks the network, or a container engine of the machine, and our package stays out of its NuGet cache.
export TMPDIR=$work DOTNET_CLI_HOME=$work DOCKER_HOST=unix://$work/none CONTAINER_HOST=unix://$work/none
export NUGET_PACKAGES=$work/packages
export ASPIRE_VERSION_CHECK_DISABLED=true DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_GENERATE_ASPNET_CERTIFICATE=false
export DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE=true DOTNET_ADD_GLOBAL_TOOLS_TO_PATH=false
timeout 400 "$root/tests/integration/aspire/bin/Release/net10.0/aspire-smoke" "$feed" "${version#logbrokerd.}" "$work/data" \
  || fail "exit code $? of the AppHost"

# The brackets keep grep from finding itself.
deadline=$((SECONDS + 60))
while grep -qs "$work/packages/[l]ogbrokerd" /proc/[0-9]*/cmdline; do
  [ "$SECONDS" -lt "$deadline" ] || fail "a broker still runs a minute after its AppHost"
  sleep 0.2
done
[ -n "$(ls "$work/data")" ] || fail "the data directory is empty"
! compgen -G "$work/logbroker-aspire-*" || fail "temporary data was left"
echo "PASS aspire: the brokers ended with the AppHost, and only the data that was to be kept is left"
