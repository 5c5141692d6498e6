#!/usr/bin/env bash
# `topic export` as DuckDB and pyarrow see it: the guide's commands, drawn schemas and values, and runs that are killed.
#
#   tests/integration/export/run.sh [--seed N] [--seeds COUNT] [--kills RUNS]
set -euo pipefail
# shellcheck source=tests/integration/smoke/broker.bash
source "$(dirname "$0")/../smoke/broker.bash"
# shellcheck source=tests/support/minio.bash
source "$root/tests/support/minio.bash"

seed=1 seeds=10 kills=50
while [ $# -gt 0 ]; do
  case $1 in
    --seed) seed=$2 ;;
    --seeds) seeds=$2 ;;
    --kills) kills=$2 ;;
    *) fail "there is no option '$1'" ;;
  esac
  shift 2
done

fetch_conda duckdb duckdb-cli python-duckdb pyarrow pytz
export PATH=$root/artifacts/tools/duckdb/bin:$PATH LOGBROKER=$logbroker PYTHONDONTWRITEBYTECODE=1
here=$root/tests/integration/export
logbroker() { "$logbroker" "$@"; }

broker_flags=(--grpc 127.0.0.1:0 --http 127.0.0.1:0 --kafka 127.0.0.1:0 --storage:cleanerinterval 200ms)
start_broker
start_minio "$work/minio"
children+=("$minio_pid")
cd "$work"

awk '/^```/ { is_code = !is_code; is_typed = $0 == "```sh"; next } is_code && is_typed' "$root/docs/guides/export.md" > typed
# shellcheck disable=SC1091
source typed > typed.out 2> typed.err
grep -q 'Müller.*1234567890123456.78' typed.out || fail "the guide's query printed: $(cat typed.out)"
pass "the guide's commands keep the cents"

python "$here/values.py" "$work/values" "$seed" "$seeds"
pass "DuckDB and pyarrow return and find every value of $seeds seeds in three languages"

python "$here/kills.py" to-directory "$work/killed" "$seed" "$kills"
pass "$kills killed runs leave each offset once in a directory"
python "$here/kills.py" to-bucket s3://archive/lake/killed "$seed" "$kills" "$minio_endpoint"
pass "$kills killed runs leave each offset once in MinIO"
