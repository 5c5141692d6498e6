# Sourced by steps.bash: runs tests and scripts, and records their results in files, so that steps can run side by side.
# shellcheck shell=bash
: "${results:?}"

count() { echo "$2" >> "$results/$1"; }
sum() { awk '{ n += $1 } END { print n + 0 }' "$results/$1"; }

# within SECONDS COMMAND...: stops the command after that time, or at the run's deadline. A limit is there to end a hang: make it about
# three times what the command takes beside another step.
within() {
  local limit=$1 code=0
  shift
  if [ -n "${deadline:-}" ] && [ "$limit" -gt $((deadline - SECONDS)) ]; then
    limit=$((deadline - SECONDS))
  fi
  [ "$limit" -gt 0 ] || { echo "FAIL: no time is left for $*" && return 124; }
  timeout --kill-after 30 "$limit" "$@" || code=$?
  [ "$code" -ne 124 ] && [ "$code" -ne 137 ] || echo "FAIL: stopped after $limit s: $*"
  return "$code"
}

# all FUNCTION ARGUMENT...: calls the function with each argument, and fails if any call failed.
all() {
  local argument code=0
  for argument in "${@:2}"; do
    "$1" "$argument" || code=1
  done
  return "$code"
}

# count_cases CASES OUTCOME
count_cases() { cut -f 4 "$1" | grep -cx "$2"; }

# judge CASES: prints the verdicts of verdict.awk on these cases, and records the skips.
judge() {
  awk -f .ci/guarantees.awk -f .ci/verdict.awk tests/guarantees.md "$1" > "$1.verdicts" || return
  sed -n 's/^skip\t//p' "$1.verdicts" >> "$results/skips"
  sed -n 's/^fail\t/FAIL: /p' "$1.verdicts"
  count failed "$(grep -c '^fail' "$1.verdicts")"
  ! grep -q '^fail' "$1.verdicts"
}

# Runs `dotnet test` with these arguments. A test that hangs is named after five minutes.
run_tests() {
  local into code=0 failed=0 program method
  install_minio || return
  into=$(mktemp -d "$results/${step:?}.XXXX")
  within "${test_seconds:-2400}" dotnet test "$@" --logger trx --results-directory "$into" \
    -- xUnit.DiagnosticMessages=true xUnit.LongRunningTestSeconds=300 > "$into/output" 2>&1 || code=$?
  grep -vE '^ +Skipped |\[SKIP\]$|^No test matches|^A total of |^Results File|^Test run for|^$' "$into/output"
  find "$into" -name '*.trx' -exec awk -f .ci/trx.awk {} + > "$into/cases"
  flock "$results/cases.lock" cat "$into/cases" >> "$results/cases"
  count passed "$(count_cases "$into/cases" passed)"
  judge "$into/cases" || failed=1

  while IFS=$'\t' read -r program method; do
    if within 600 "${program%.dll}" -method "$method" < /dev/null; then
      echo "$method" >> "$results/flaky"
    else
      echo "FAIL: $method failed again, alone"
      count failed 1
      failed=1
    fi
  done < <(sed -n 's/^retry\t//p' "$into/cases.verdicts")

  if [ "$(count_cases "$into/cases" passed)" -eq 0 ]; then
    echo "FAIL: no test passed in: dotnet test $*"
    failed=1
  elif grep -qE 'Catastrophic failure|Cleanup Failure|[Tt]est [Rr]un (was )?[Aa]borted|^FAIL: stopped' "$into/output" \
    || { [ "$code" -ne 0 ] && [ "$(count_cases "$into/cases" failed)" -eq 0 ]; }; then
    echo "FAIL: a test host or a fixture failed, with exit code $code: dotnet test $*"
    failed=1
  fi
  return "$failed"
}

# Hexadecimal. Tests live too briefly to gain from compiling anew, optimised, all that was called 30 times.
run_built_tests() { DOTNET_TC_CallCountThreshold=400 run_tests "$@" -c Release --no-build; }

# run_heavy_tests PROJECT [FILTER]: the tests that effort 1 skips, or runs with a sample of their seeds or crash points.
run_heavy_tests() {
  LOGBROKER_TEST_EFFORT=2 run_built_tests "$1" --filter "(Category=Heavy|Category=Sampled|Category=CrashPoints|Category=Damages)${2:+&($2)}"
}

# guarantee_filter OPERATOR SEPARATOR: a filter of `dotnet test` that compares a test's name with each that guarantees.md has.
guarantee_filter() {
  awk -f .ci/guarantees.awk -f <(echo 'END { for (name in isNamed) print name }') tests/guarantees.md | grep -v / | sort \
    | sed "/\./! s/$/./; s/^/FullyQualifiedName$1./" | paste -sd "$2"
}

# Runs a script with real processes, which get the settings of those in the end-to-end tests. Scripts check records, so none runs twice.
# Clients that no package registry has take part if other systems to test against are beside the repository.
run_script() (
  local peers=${LOGBROKER_PEERS:-../shared/peers} output code=0
  [ ! -d "$peers/kafka" ] || export KAFKA_HOME=${KAFKA_HOME:-$(realpath "$peers/kafka")}
  [ ! -x "$peers/bin/kgo-bench" ] || export KGO_BENCH=${KGO_BENCH:-$(realpath "$peers/bin/kgo-bench")}
  [ ! -x "$peers/bin/grpcurl" ] || export GRPCURL=${GRPCURL:-$(realpath "$peers/bin/grpcurl")}
  output=$(mktemp "$results/${step:?}.XXXX")
  echo "\$ $*"
  DOTNET_TC_CallCountThreshold=1000 DOTNET_TC_CallCountingDelayMs=3E8 within 1200 bash "$@" > "$output" 2>&1 || code=$?
  cat "$output"
  awk -v script="$1" -v name="$*" '/^SKIP/ { print "\t" script "\t\tskipped\t0\t" name "\t" $0 }' "$output" > "$output.cases"
  judge "$output.cases" || code=1
  [ "$code" -eq 0 ] || { echo "FAIL: $* ended with $code" && return 1; }
  printf '\t%s\t\tpassed\t0\t%s\t\n' "$1" "$*" >> "$results/scripts"
)

slowest_classes() {
  awk -F '\t' '{ seconds[$2] += $5 } END { for (class in seconds) printf "%6d %s\n", seconds[class], class }' "$results/cases" \
    | sort -nr | sed -n 1,15p
}

descendants() {
  local child
  for child in $(pgrep -P "$1"); do
    echo "$child"
    descendants "$child"
  done
}

# Ends the run and all that it started. Steps run in the background, where Ctrl-C does not reach them.
interrupt() {
  descendants $$ | xargs -r kill 2> /dev/null
  echo "interrupted; the output of the steps is in $results" >&2
  exit 130
}
