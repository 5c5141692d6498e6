#!/usr/bin/env bash
# Writes the directories beside this script with the programs of 0.5.0. They are never written over.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
[ ! -e "$here/node1" ] || { echo "$here/node1 is there already" >&2; exit 1; }
programs=$("$here/../../compatibility/upgrade/build-release.sh" f52c5ee7)
cluster=$(mktemp -d)
logbroker() { "$programs/cli/logbroker" "$@"; }
trap 'logbroker dev down --wipe --dir "$cluster"' EXIT

export LOGBROKER_TIMEOUT=2m LOGBROKER__Groups__OffsetsPartitions=1
eval "$(logbroker dev up --nodes 3 --dir "$cluster" --server-path "$programs/server/logbrokerd")"
logbroker topic create orders --partitions 2 -c retention.ms=-1
logbroker topic create padded --partitions 1 -c retention.ms=-1
logbroker topic create stock --partitions 1 -c cleanup.policy=compact
logbroker topic create trimmed --partitions 1 -c retention.ms=-1
logbroker topic create deleted --partitions 1

seq -f order-%.0f 1 50 | logbroker produce orders --partition 0
logbroker dev kill 1 --dir "$cluster"
seq -f order-%.0f 51 100 | logbroker produce orders --partition 1
logbroker dev restart 1 --dir "$cluster"
printf '%010000d\n' 1 2 3 | logbroker produce padded --compression gzip
printf 'apples:1\npears:2\napples:3\n' | logbroker produce stock -K :
seq 0 9 | logbroker produce trimmed
logbroker topic trim trimmed --before 4 --yes
logbroker topic delete deleted --yes
logbroker consume trimmed --group audit -n 2

logbroker cluster health --wait-healthy
logbroker dev down --dir "$cluster"
! grep 'is now in use' "$cluster"/node-?.log || { echo "a feature was marked" >&2; exit 1; }
for node in 1 2 3; do
  cp -r "$cluster/node-$node" "$here/node$node"
done
find "$here" -name 'LOG*' -delete # RocksDB's info log, which nothing reads
