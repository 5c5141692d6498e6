#!/usr/bin/env bash
# Writes bugs.patch anew from the copy of the broker's sources that the last build of the simulator's planted tests left, and you edited.
set -euo pipefail
cd "$(dirname "$0")/../../.."
planted=artifacts/injected/LogBroker.Simulator.Injected.Tests
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
(cd "$planted" && find . -name '*.cs') | while read -r file; do
  for side in a b; do mkdir -p "$work/$side/$(dirname "$file")"; done
  cp "broker/$file" "$work/a/$file"
  cp "$planted/$file" "$work/b/$file"
done
(cd "$work" && git diff --no-index --no-color --no-prefix -U2 a b || true) | sed '/^index /d' > tests/simulation/injected/bugs.patch
echo "tests/simulation/injected/bugs.patch: $(grep -c '^@@' tests/simulation/injected/bugs.patch) places"
