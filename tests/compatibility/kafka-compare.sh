#!/usr/bin/env bash
# Asks Apache Kafka and LogBroker the same, in Kafka's protocol, and prints the fields that they answer differently:
# kafka-compare.sh [--kafka-home DIR] [--only SCENE] [--record]. Without a Kafka the answers count that --record has kept, as in dotnet test.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
exec dotnet run -c "${CONFIGURATION:-Release}" --project "$root/tests/compatibility/LogBroker.Kafka.Compare" -- "$@"
