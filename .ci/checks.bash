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

# record CASES: keeps these lines of trx.awk, and notes the skips. Heavy tests have steps of their own, and explicit ones no message.
record() {
  flock "$results/cases.lock" cat "$1" >> "$results/cases"
  awk -F '\t' '$4 == "skipped" && $7 != "" && $7 !~ /^runs only with LOGBROKER_TEST_EFFORT=2/ { print $2 ": " $7 }' "$1" >> "$results/skips"
}

# Runs `dotnet test` with these arguments. A test that hangs is named after five minutes.
run_tests() {
  local into code=0
  install_minio || return
  into=$(mktemp -d "$results/${step:?}.XXXX")
  within "${test_seconds:-2400}" dotnet test "$@" --logger trx --results-directory "$into" \
    -- xUnit.DiagnosticMessages=true xUnit.LongRunningTestSeconds=300 ${test_threads:+"xUnit.MaxParallelThreads=$test_threads"} \
    > "$into/output" 2>&1 || code=$?
  grep -vE '^ +Skipped |\[SKIP\]$|^No test matches|^A total of |^Results File|^Test run for|^$' "$into/output"
  find "$into" -name '*.trx' -exec awk -f .ci/trx.awk {} + > "$into/cases"
  record "$into/cases"
  count passed "$(count_cases "$into/cases" passed)"
  count failed "$(count_cases "$into/cases" failed)"

  if [ "$(count_cases "$into/cases" failed)" -gt 0 ]; then
    awk -F '\t' '$4 == "failed" { print "FAIL: " $6 ": " substr($7, 1, 300) }' "$into/cases"
  elif [ "$(count_cases "$into/cases" passed)" -eq 0 ]; then
    echo "FAIL: no test passed in: dotnet test $*"
  elif [ "$code" -ne 0 ] || grep -qE 'Catastrophic failure|Cleanup Failure|[Tt]est [Rr]un (was )?[Aa]borted' "$into/output"; then
    echo "FAIL: a test host or a fixture failed, with exit code $code: dotnet test $*"
  else
    return 0
  fi
  return 1
}

# Hexadecimal. Tests live too briefly to gain from compiling anew, optimised, all that was called 30 times.
run_built_tests() { DOTNET_TC_CallCountThreshold=400 run_tests "$@" -c Release --no-build; }

# run_heavy_tests PROJECT [FILTER]: the tests that effort 1 skips, or runs with a sample of their seeds or crash points.
# They compute more than they wait, so one class runs on each core.
run_heavy_tests() {
  local test_threads
  test_threads=$(nproc)
  LOGBROKER_TEST_EFFORT=2 run_built_tests "$1" --filter "(Category=Heavy|Category=Sampled|Category=CrashPoints|Category=Damages)${2:+&($2)}"
}

# Prints the test methods that have the trait of a guarantee, and the scripts that have its comment.
list_guards() {
  local project
  for project in tests/*/*.Tests; do
    "$project/bin/Release/net10.0/${project##*/}" -noColor -list methods -trait Category=Guarantee | sed -n '/^LogBroker\./p' || return
  done
  git grep -l '^# Guarantee: ' -- 'tests/*.sh'
}

# Runs a script with real processes, which get the settings of those in the end-to-end tests.
# Clients that no package registry has take part if other systems to test against are beside the repository.
run_script() (
  local peers=${LOGBROKER_PEERS:-../shared/peers} output code=0
  [ ! -d "$peers/kafka" ] || export KAFKA_HOME=${KAFKA_HOME:-$(realpath "$peers/kafka")}
  [ ! -x "$peers/bin/kgo-bench" ] || export KGO_BENCH=${KGO_BENCH:-$(realpath "$peers/bin/kgo-bench")}
  [ ! -x "$peers/bin/grpcurl" ] || export GRPCURL=${GRPCURL:-$(realpath "$peers/bin/grpcurl")}
  output=$(mktemp "$results/${step:?}.XXXX")
  echo "\$ $*"
  DOTNET_TC_CallCountThreshold=1000 DOTNET_TC_CallCountingDelayMs=3E8 within "${test_seconds:-1200}" bash "$@" > "$output" 2>&1 || code=$?
  cat "$output"
  awk -v script="$1" -v name="$*" '/^SKIP/ { print "\t" script "\t\tskipped\t0\t" name "\t" $0 }' "$output" > "$output.cases"
  [ "$code" -ne 0 ] || printf '\t%s\t\tpassed\t0\t%s\t\n' "$1" "$*" >> "$output.cases"
  record "$output.cases"
  [ "$code" -eq 0 ] || { echo "FAIL: $* ended with $code" && return 1; }
)

slowest_classes() {
  awk -F '\t' '$1 != "" { seconds[$2] += $5 } END { for (class in seconds) printf "%6d %s\n", seconds[class], class }' "$results/cases" \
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
