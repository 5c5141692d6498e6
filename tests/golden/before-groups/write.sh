#!/usr/bin/env bash
# Writes the directories beside this script by the last broker without consumer groups: builds it from its commit in a temporary
# directory and has DirectoryBeforeGroupsTests.Write_the_directories start it. They are never written over.
set -euo pipefail
commit=8d994cf
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
root=$(cd "$here/../../.." && pwd)
for name in lone nodes; do
  [ ! -e "$here/$name" ] || { echo "$here/$name is there already" >&2; exit 1; }
done
old=$(mktemp -d "${TMPDIR:-/tmp}/logbroker-old-XXXXXX")
trap 'rm -rf "$old"' EXIT
git -C "$root" archive "$commit" | tar -x -C "$old"
dotnet build "$old/broker/LogBroker.Server" -c Release --nologo -v quiet
cd "$root/tests/integration/LogBroker.EndToEnd.Tests"
LOGBROKER_OLD=$old/broker/LogBroker.Server/bin/Release/net10.0/logbrokerd \
  dotnet run -c Release -- -explicit only -method '*DirectoryBeforeGroupsTests.Write_the_directories'
