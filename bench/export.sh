#!/usr/bin/env bash
# Times `topic export` against `consume --decode -o jsonl` into DuckDB's COPY, in alternating runs, and reports the export's peak memory.
#
#   bench/export.sh [RECORDS [PARTITIONS [PAIRS]]]     default: 2000000 records in 4 partitions, 3 pairs; 0 pairs runs only the export
set -euo pipefail
# shellcheck source=tests/integration/smoke/broker.bash
source "$(dirname "$0")/../tests/integration/smoke/broker.bash"
# shellcheck source=tests/support/conda.bash
source "$root/tests/support/conda.bash"
records=${1:-2000000} partitions=${2:-4} pairs=${3:-3}

fetch_conda duckdb duckdb-cli python-duckdb pyarrow pytz
export PATH=$root/artifacts/tools/duckdb/bin:$PATH
broker_flags=(--grpc 127.0.0.1:0 --http 127.0.0.1:0 --kafka 127.0.0.1:0)
start_broker

"$logbroker" topic create orders --partitions "$partitions" -q
"$logbroker" schema register orders-value - --type avro -q << 'END'
{"type": "record", "name": "Order", "fields": [
  {"name": "id", "type": "long"},
  {"name": "customer", "type": "string"},
  {"name": "status", "type": {"type": "enum", "name": "Status", "symbols": ["NEW", "PAID", "SENT"]}},
  {"name": "total", "type": {"type": "bytes", "logicalType": "decimal", "precision": 18, "scale": 2}},
  {"name": "weight", "type": "double"},
  {"name": "created", "type": {"type": "long", "logicalType": "timestamp-millis"}},
  {"name": "note", "type": ["null", "string"]},
  {"name": "tags", "type": {"type": "array", "items": "string"}},
  {"name": "address", "type": {"type": "record", "name": "Address", "fields": [
    {"name": "city", "type": "string"}, {"name": "zip", "type": "int"}]}}]}
END
duckdb -c "COPY (
  SELECT i AS id, 'customer-' || hash(i) % 100000 AS customer, ['NEW', 'PAID', 'SENT'][1 + i % 3] AS status,
    (hash(i, 1) % 1000000 / 100)::DECIMAL(18, 2) AS total, hash(i, 2) % 50000 / 1000 AS weight,
    strftime(epoch_ms(1770000000000 + i * 7), '%Y-%m-%dT%H:%M:%S.%gZ') AS created, if(i % 4 = 0, md5(i::TEXT), NULL) AS note,
    ['web', 'gift', 'express'][1:i % 4] AS tags, {city: 'city-' || hash(i, 3) % 500, zip: hash(i, 4) % 90000} AS address
  FROM range($records) AS t(i)) TO '/dev/stdout' (FORMAT json)" \
  | "$logbroker" produce orders --schema orders-value --key-field customer -q

# measure NAME FILES COMMAND: checks the rows of FILES afterwards.
measure() {
  rm -rf "$work/out"
  mkdir "$work/out"
  python - "$1" "$3" << 'END'
import resource, subprocess, sys, time
start = time.monotonic()
subprocess.run(["bash", "-o", "pipefail", "-c", sys.argv[2]], check=True)
used = resource.getrusage(resource.RUSAGE_CHILDREN)
print(f"{sys.argv[1]:8} {time.monotonic() - start:6.2f} s, {used.ru_utime + used.ru_stime:6.2f} s of CPU, {used.ru_maxrss // 1024} MiB")
END
  [ "$(duckdb -csv -noheader -c "SELECT count(*) FROM '$2'")" = "$records" ] || fail "$1 did not write $records rows"
}

export_topic() { measure export "$work/out/*.parquet" "'$logbroker' topic export orders '$work/out' -q"; }

[ "$pairs" -gt 0 ] || export_topic
for _ in $(seq "$pairs"); do
  export_topic
  measure duckdb "$work/out/all.parquet" "'$logbroker' consume orders --decode -o jsonl \
    | duckdb -c \"COPY (FROM read_ndjson('/dev/stdin')) TO '$work/out/all.parquet' (COMPRESSION zstd)\""
done
