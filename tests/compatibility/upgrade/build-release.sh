#!/usr/bin/env bash
# build-release.sh COMMIT: prints a directory that has server/logbrokerd and cli/logbroker of that commit. They are built once for each
# commit and SDK, and kept in LOGBROKER_CACHE, or in artifacts/cache.
set -euo pipefail
root=$(cd "$(dirname "$0")/../../.." && pwd)

if ! commit=$(git -C "$root" rev-parse --verify --quiet "${1:?usage: build-release.sh COMMIT}^{commit}"); then
  echo "FAIL: commit $1 is not in this clone; \`git fetch --unshallow\` brings it" >&2
  exit 1
fi
releases=${LOGBROKER_CACHE:-$root/artifacts/cache}/releases
mkdir -p "$releases"
releases=$(realpath "$releases")
programs=$releases/$commit-Release-sdk-$(cd "$root" && dotnet --version)-$(uname -m)

build() (
  sources=$(mktemp -d)
  trap 'rm -rf "$sources"' EXIT
  git -C "$root" archive "$commit" | tar -x -C "$sources"
  cd "$sources"
  printf '<Solution><Project Path="%s" /><Project Path="%s" /></Solution>\n' \
    broker/LogBroker.Server/LogBroker.Server.csproj client/LogBroker.Cli/LogBroker.Cli.csproj > programs.slnx
  # The compiler's server outlives the build, and must not hold the lock.
  # Some releases precompile into a cache in the user's home, unless Precompiled is false.
  # Without the last property, the libraries, which this solution does not list, would be built in Debug.
  DOTNET_TieredPGO=0 dotnet build programs.slnx -c Release --nologo -v quiet -p:RunAnalyzers=false -p:Precompiled=false \
    -p:ShouldUnsetParentConfigurationAndPlatform=false 9>&-
  rm -rf "$programs.unfinished"
  mkdir "$programs.unfinished"
  cp -r broker/LogBroker.Server/bin/Release/net10.0 "$programs.unfinished/server"
  cp -r client/LogBroker.Cli/bin/Release/net10.0 "$programs.unfinished/cli"
  sync --file-system "$programs.unfinished"
  mv "$programs.unfinished" "$programs"
)

exec 9> "$programs.lock"
flock 9
if [ ! -d "$programs" ]; then
  build >&2
fi
echo "$programs"
