#!/usr/bin/env bash
# Measures the console's lists and the CPU time of samples on one node with 2,000 topics, 10,000 partitions and 10,000 groups.
# docs/guides/console.md has the method and the results.
#
#   bench/console.sh DIR [ARGUMENTS OF XUNIT]
#
# The first run fills DIR, which takes minutes; later runs reuse it.
set -euo pipefail
mkdir -p "${1:?give a directory for the data of the brokers}"
data=$(realpath "$1")
shift
cd "$(dirname "$0")/.."
LOGBROKER_MEASURE=$data exec tests/integration/LogBroker.WebConsole.Tests/run.sh -noColor -class '*ScaleMeasurement' "$@"
