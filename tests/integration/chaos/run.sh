#!/usr/bin/env bash
# Three brokers under faults by a seed, for ten minutes unless --seconds says otherwise, and a checker over everything that clients saw:
# run.sh [--seconds 600] [--seed N] [--report FILE] [--network proxy|namespaces] [--disks plain|images]. docs/internals/chaos.md explains it.
# run.sh --storm [--seconds 300] [--seed N] [--nodes 1|3] [--report FILE] does that to the members of a consumer group.
# run.sh --membership [--seconds 300] [--seed N] [--report FILE] adds, replaces and removes nodes and moves partitions under faults.
# run.sh --sick-node [--seed N] [--only TEXT] [--report FILE] checks that clients make progress while one node is sick.
# run.sh --queues [--seconds 20] [--seed N] [--report FILE] kills the workers and nodes of a work queue; with KAFKA_HOME, Java's too.
# run.sh --archive [--seconds 10] [--seed N] [--report FILE] kills nodes and MinIO, then restores the cluster from its bucket.
# run.sh --service [--rounds 4] [--seed N] [--report FILE] kills nodes under a hosted service, and restarts its instances.
# run.sh --soak [--seconds 3600] [--seed N] [--report FILE] uses all features at once, and checks that a node's needs do not grow.
# Guarantee: Planned changes lose nothing
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../.." && pwd)
configuration=${CONFIGURATION:-Release}
program=$root/tests/integration/LogBroker.Chaos/bin/$configuration/net10.0/LogBroker.Chaos
if [ ! -x "$program" ] || [ -z "${NO_BUILD:-}" ]; then
  dotnet build "$root/tests/integration/LogBroker.Chaos" -c "$configuration" --nologo -v quiet >&2
fi
if [ "${1:-}" = --archive ]; then
  # shellcheck source=tests/support/minio.bash
  source "$root/tests/support/minio.bash"
  install_minio
fi
exec "$program" "$@"
