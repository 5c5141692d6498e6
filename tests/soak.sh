#!/usr/bin/env bash
# Random searches for as many hours as one likes: soak.sh HOURS [NAME]. Each round takes new seeds: simulated clusters with all features,
# real brokers under faults and under changes of their nodes, a consumer group in a storm of rebalances, and one whose members are of the SDK
# and of Confluent.Kafka. The heavy tests of the bench run too, and an hour of everything at once. With NAME only that search runs:
# `soak.sh 0.05 membership` is one run of five minutes, for a search that has begun is not cut short. Reports and failures are kept in
# artifacts/soak. A failure does not end it; it exits 1 for them.
set -uo pipefail
cd "$(dirname "$0")/.."
hours=${1:-}
only=${2:-}
if ! [[ $hours =~ ^[0-9]+(\.[0-9]+)?$ ]]; then
  echo "usage: tests/soak.sh HOURS [NAME]; HOURS is a number such as 8 or 0.5, and it is '$hours'" >&2
  exit 2
fi
if ! [[ $only =~ ^(|simulator|chaos|membership|storm|mixed|bench|everything)$ ]]; then
  echo "NAME is simulator, chaos, membership, storm, mixed, bench or everything; it is '$only'" >&2
  exit 2
fi
kept=artifacts/soak
mkdir -p "$kept"
[ -n "${NO_BUILD:-}" ] || dotnet build LogBroker.sln -c Release --nologo -v quiet || exit 1
end=$((SECONDS + $(awk -v h="$hours" 'BEGIN { print int(h * 3600) }')))
failures=0
seed=$(date +%s)
seeds_per_round=3000

search() {
  local name=$1 log
  shift
  [ "$SECONDS" -lt "$end" ] && [[ $name = "$only"* ]] || return 0
  log=$kept/${name// /-}-$seed.log
  if "$@" > "$log" 2>&1; then
    rm "$log"
    echo "ok: $name, seed $seed"
  else
    failures=$((failures + 1))
    echo "FAILED: $name, seed $seed; see $log"
  fi
}

while [ "$SECONDS" -lt "$end" ]; do
  search "simulator" dotnet run -c Release --no-build --project tests/simulation/LogBroker.Simulator -- \
    --from "$seed" --seeds "$seeds_per_round" --quiet
  search "chaos" env NO_BUILD=1 bash tests/integration/chaos/run.sh --seconds 300 --seed "$seed" --report "$kept/chaos.md"
  search "membership" env NO_BUILD=1 bash tests/integration/chaos/run.sh --membership --clients mixed --seconds 300 --seed "$seed" \
    --report "$kept/membership.md"
  search "storm" env NO_BUILD=1 bash tests/integration/chaos/run.sh --storm --nodes 3 --seconds 300 --seed "$seed" --report "$kept/storm.md"
  search "mixed group" env NO_BUILD=1 bash tests/integration/chaos/run.sh --storm --clients mixed --seconds 300 --seed "$seed" --report "$kept/mixed.md"
  search "bench" env LOGBROKER_TEST_EFFORT=2 dotnet test tests/integration/LogBroker.Bench.Tests -c Release --no-build
  search "everything" env NO_BUILD=1 bash tests/integration/chaos/run.sh --soak --seed "$seed" --report "$kept/everything.md"
  seed=$((seed + seeds_per_round))
done
echo "$failures failed"
[ "$failures" -eq 0 ]
