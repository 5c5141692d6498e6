# Sourced by run: the steps. Each is a function step_NAME that runs in a subshell.
# shellcheck shell=bash
: "${root:?}" "${results:?}"
# shellcheck source=.ci/checks.bash
source .ci/checks.bash
# shellcheck source=tests/support/minio.bash
source tests/support/minio.bash

use_dummy_aws_account
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 MSBUILDDISABLENODEREUSE=1 NO_BUILD=1
# Compilers and test hosts live too briefly to gain from instrumented code.
export DOTNET_TieredPGO=0
# Brokers on a rather full disk are healthy too.
export LOGBROKER__Storage__DiskLowWatermark=1%
unset LOGBROKER_TEST_EFFORT

steps=()
declare -A tier summary
# add NAME always|full SUMMARY
add() {
  steps+=("$1")
  tier[$1]=$2
  summary[$1]=$3
}

list_steps() {
  local name
  for name in "${steps[@]}"; do
    printf '%-20s %-7s %s\n' "$name" "${tier[$name]}" "${summary[$name]}"
  done
}

# The first four run alone. The others start in this order: long ones first, and those that compute beside those that wait.
add tools always "installs the programs that tests need, and the history of a shallow clone"
add build always "the whole solution, with analyzers; warnings are errors"
add tests always "the README's test command"
# Its clusters are under load, and fill the machine. Beside another step, their nodes starve.
add guarantee-tests always "the heavy process tests that guard a guarantee"
add process-tests always "the server, the command line and the benchmark tool as real processes"
add injected-bugs always "the simulator and Raft's tests find bugs that were put into a copy of the broker"
add heavy-tests always "the heavy tests of the first tier's projects: more seeds, larger scenarios"
add lint always "layers, names, documents and line lengths; ShellCheck, ESLint, tsc and Ruff"
add kafka-clients always "Kafka's clients on three nodes through kill -9"
add upgrade always "a rolling upgrade from the latest release, and back"
add security always "a secured cluster in three network namespaces"
add membership always "a chaos run in which nodes come and go, and partitions move"
add service always "a chaos run of a hosted service behind a load balancer"
add one-cpu always "some of the process tests, on nodes that have one CPU"
add real-input always "Debian's package index through kill -9, on one node and on three"
add smoke always "a broker without configuration, and the README's three nodes"
add crash-points full "a crash at every I/O of the log, the journal, compaction and moves, and of their recovery"
add damages full "each kind of file is missing, empty, cut short, changed, older or unreadable, on one node and on all"
add seeds full "1,000 seeds of the simulator"
add packages full "builds the packages, and uses them, the containers and the README as a user does"
add wine full "the Windows programs in Wine: the README's first steps, a roll, retention and a kill"
add long-tests full "the other heavy tests"
add console full "the web console in Chromium"
add aot full "the SDK as a native program"
add slow-analyzers full "the trim analyzers on the projects with generated code"
add aspire full "an Aspire AppHost"
add chaos full "chaos runs: random faults, a mixed group, a sick node, queue workers, the archive in MinIO"
add last-copy full "two of three disks are lost, and the last copy is served"
add healing full "two of five nodes are destroyed under Kafka's verifiable clients, and no operator acts"
add repairs full "restores, repairs and recoveries of a cluster with every kind of data"
add mirror full "a Kafka is moved through kill -9"
add registry full "schema registry clients and enforced schemas through kill -9"
add guides full "the guides to filters and HTTP, on three nodes through kill -9"
add export full "Parquet files as DuckDB and pyarrow read them, and exports that are killed"
add collector full "syslog-ng with the guide's configuration delivers 100,000 lines through a stop and a kill -9"
add three-machines full "three-machines.md, typed into network namespaces with the Debian package"
add teams full "teams.md, typed into network namespaces; groups of tokens through every node, with Kafka's Java client"
add monitoring full "the dashboard and the alerts, by Prometheus' own tool"
# This one comes last, and runs alone too: on a machine that another step overloads, leaders do change.
add steady-load full "three machines under load: Prometheus' alerts, every gauge that they use, and a rolling restart"

first_tier=tests/FirstTier.slnf
end_to_end=tests/integration/LogBroker.EndToEnd.Tests
bench=tests/integration/LogBroker.Bench.Tests

# Only this step takes the locks of apt, so that no two steps meet there. The others only download, by the lists that it has updated.
step_tools() {
  local need missing=()
  for need in strace:strace cc:gcc prlimit:util-linux ip:iproute2 mkfs.ext4:e2fsprogs pgrep:procps curl:curl kcat:kcat node:nodejs npm:npm \
    systemd-analyze:systemd; do
    PATH=$PATH:/usr/sbin command -v "${need%:*}" > /dev/null || missing+=("${need#*:}")
  done
  if is_selected console && ! command -v chromium-headless-shell chromium > /dev/null; then
    missing+=(chromium-headless-shell fonts-dejavu-core fonts-inter)
  fi
  if is_selected wine && ! command -v wine > /dev/null; then
    missing+=(wine wine64)
  fi
  if is_selected three-machines || is_selected steady-load || is_selected teams; then
    for need in nft:nftables jq:jq openssl:openssl; do
      PATH=$PATH:/usr/sbin command -v "${need%:*}" > /dev/null || missing+=("${need#*:}")
    done
  fi
  if [ "$(id -u)" -eq 0 ] && command -v apt-get > /dev/null; then
    within 300 apt-get -qq update || return
    DEBIAN_FRONTEND=noninteractive within 600 apt-get -o DPkg::Lock::Timeout=300 -qq install -y --no-install-recommends \
      "${missing[@]}" > /dev/null || return
  elif [ "${#missing[@]}" -gt 0 ]; then
    echo "FAIL: install the packages ${missing[*]}, or run this as root on Debian"
    return 1
  fi
  if [ "$(git rev-parse --is-shallow-repository)" = true ]; then
    within 600 git fetch --quiet --unshallow || return
  fi
  install_minio
}

step_build() { within 2400 dotnet build LogBroker.sln -c Release; }

step_tests() { run_tests "$first_tier"; }

step_process_tests() { all run_built_tests "$end_to_end" "$bench"; }

# These projects compile the broker a second time, so the solution leaves them out.
step_injected_bugs() { all build_and_run_tests tests/simulation/*.Injected.Tests; }

build_and_run_tests() { within 900 dotnet build "$1" -c Release --no-dependencies -p:RunAnalyzers=true && run_built_tests "$1"; }

step_guarantee_tests() { run_heavy_tests "$end_to_end" Category=Guarantee; }

step_heavy_tests() { run_heavy_tests "$first_tier" 'Category!=Long'; }

step_kafka_clients() { run_script tests/compatibility/kafka-clients/run.sh; }

step_upgrade() { test_seconds=2400 run_script tests/compatibility/upgrade/latest.sh; }

step_security() { run_script tests/integration/security/run.sh; }

step_lint() {
  local code=0
  run_built_tests tests/lint/LogBroker.Lint.Tests || code=1
  within 600 .ci/lint || code=1
  return "$code"
}

step_membership() { run_chaos '--membership --seconds 30'; }

step_service() { run_chaos --service; }

# The thread pool then has one thread, so whatever blocks it delays heartbeats.
step_one_cpu() {
  local code=0
  export DOTNET_PROCESSOR_COUNT=1
  run_built_tests "$end_to_end" --filter 'FullyQualifiedName~KilledNodesTests|FullyQualifiedName~DiskFullTests' || code=1
  run_script tests/integration/smoke/three-nodes.sh || code=1
  return "$code"
}

step_real_input() { all real_input 1 3; }

real_input() { run_script tests/integration/real-input/run.sh --nodes "$1"; }

step_smoke() { all run_script tests/integration/smoke/{run,three-nodes}.sh; }

# From this effort on, every stride is 1.
step_crash_points() { test_seconds=10800 LOGBROKER_TEST_EFFORT=100 run_built_tests "$first_tier" --filter Category=CrashPoints; }

step_damages() { LOGBROKER_TEST_EFFORT=100 run_built_tests "$first_tier" --filter Category=Damages; }

step_seeds() {
  local simulator=tests/simulation/LogBroker.Simulator
  within 7200 env -u DOTNET_TieredPGO "$simulator/bin/Release/net10.0/LogBroker.Simulator" --quiet --from "${seed:?}" --seeds 1000 && return
  echo "FAIL: to repeat one of these seeds: dotnet run -c Release --project $simulator -- --seed N --trace"
  return 1
}

# Several steps need the packages: the first builds them, and the others wait. No cache holds this version.
build_packages() {
  export LOGBROKER_PACKAGES=$root/artifacts/test-packages
  {
    flock 8
    [ ! -e "$results/packages.built" ] || return 0
    rm -rf "$LOGBROKER_PACKAGES"
    within 2400 packaging/build.sh --out "$LOGBROKER_PACKAGES" --version "999.0.0-test.$(date +%s)" --quick nuget win-x64 \
      "deb-$(dpkg --print-architecture)" 8>&- && touch "$results/packages.built"
  } 8> "$results/packages.lock"
}

# The effort adds the chart's longer scenarios.
step_packages() { build_packages && LOGBROKER_TEST_EFFORT=3 run_built_tests tests/integration/LogBroker.Packaging.Tests; }

step_wine() { build_packages && run_script tests/integration/wine/run.sh "$LOGBROKER_PACKAGES"; }

step_teams() { run_script tests/integration/security/teams.sh; }

step_three_machines() { build_packages && run_script tests/integration/three-machines/run.sh "$LOGBROKER_PACKAGES"; }

step_steady_load() { build_packages && run_script tests/integration/steady-load/run.sh "$LOGBROKER_PACKAGES"; }

step_long_tests() {
  local code=0
  run_heavy_tests "$first_tier" Category=Long || code=1
  run_heavy_tests "$end_to_end" 'Category!=Guarantee' || code=1
  run_heavy_tests "$bench" || code=1
  return "$code"
}

step_console() { test_seconds=3600 run_script tests/integration/LogBroker.WebConsole.Tests/run.sh; }

# Build output of its own, because other steps use the solution's. LogBroker.Kafka refers to LogBroker.Protocol.
step_slow_analyzers() {
  within 1200 dotnet build protos/LogBroker.Kafka -c Release --artifacts-path artifacts/analysis -p:RunAnalyzers=true -p:AnalyzeTrimming=true
}

step_aot() { run_script tests/integration/aot-smoke/run.sh; }

step_aspire() { run_script tests/integration/aspire/run.sh; }

step_chaos() { all run_chaos '--seconds 60' '--storm --clients mixed --seconds 30' --sick-node --queues --archive; }

# run_chaos 'OPTION...'
run_chaos() {
  local options
  read -r -a options <<< "$1"
  run_script tests/integration/chaos/run.sh "${options[@]}" --seed "${seed:?}"
}

step_last_copy() { run_script tests/integration/operations/last-copy.sh; }

step_healing() { run_script tests/integration/healing/run.sh; }

step_repairs() { run_script tests/integration/operations/run.sh repairs; }

step_mirror() { run_script tests/compatibility/mirror/run.sh; }

step_registry() { all run_script tests/compatibility/registry/{run,enforcement}.sh; }

step_guides() { all run_script tests/integration/smoke/{filters,http}.sh; }

step_export() { test_seconds=3600 run_script tests/integration/export/run.sh --seed "${seed:?}"; }

step_collector() { run_script tests/integration/smoke/collector.sh; }

step_monitoring() { run_script tests/integration/monitoring/run.sh; }

# Follows a run of all steps of a tier.
step_guarantees() { list_guards > "$results/guards" && awk -f .ci/guarantees.awk "$results/guards" "$results/cases"; }
