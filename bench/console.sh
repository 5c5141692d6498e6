#!/usr/bin/env bash
# Measures the console's lists and the cost of samples on one node with 2,000 topics, 10,000 partitions and 10,000 groups.
# docs/guides/console.md has the method and the results. The data goes to TMPDIR; a tmpfs shortens the setup.
set -euo pipefail
cd "$(dirname "$0")/.."
LOGBROKER_MEASURE=1 exec tests/integration/LogBroker.WebConsole.Tests/run.sh -noColor -class '*ScaleMeasurement' "$@"
