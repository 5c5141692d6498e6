#!/usr/bin/env bash
# The mirror from one Kafka node to one LogBroker node: mirror.sh [PARTITIONS...], by default 100 and 1000. Compares a copy of RECORDS records
# of 1,000 bytes (default: 3 GB) with reading that Kafka and writing that LogBroker, then measures the lag at 20,000 records/s.
# Prints PARTITIONS, WHAT and the figure. Needs a Release build, a JDK, and KAFKA_HOME, an unpacked distribution.
set -euo pipefail
[ $# -gt 0 ] || set -- 100 1000
records=${RECORDS:-3000000}
[[ -d ${KAFKA_HOME:-} && " $records $*" =~ ^(\ [1-9][0-9]*)+$ ]] || {
  echo "usage: KAFKA_HOME=DIR [RECORDS=N] mirror.sh [PARTITIONS...]" >&2
  exit 2
}
KAFKA_HOME=$(realpath "$KAFKA_HOME")
# shellcheck source=bench/peers.bash
source "$(dirname "$0")/peers.bash"
broker_flags=(--data-dir data --grpc 127.0.0.1:7070 --http 127.0.0.1:7072 --kafka 127.0.0.1:9092)
javac -proc:none -cp "$KAFKA_HOME/libs/*" -d . "$bench/Mirror/Mirror.java"

report() { sed "s/^/$partitions\t/"; }
load_java() { timeout --foreground 300 java -Xms512m -Xmx512m -XX:+UseSerialGC -cp "$KAFKA_HOME/libs/*:." Mirror "$@" 2> load.err; }
peak_mb() { awk '$1 == "VmHWM:" { printf "%.0f", $2 * 1024 / 1e6; found = 1 } END { exit !found }' "/proc/$1/status" 2> /dev/null; }

measure_write() {
  "$logbroker" topic create written --partitions "$partitions" > create.err 2>&1
  echo '{"Name":"MIRROR","Workload":"MIRROR","Class":"B","Kind":"Ingest","ValueBytes":1000,"Warmup":"00:00:02","Duration":"00:00:04",
    "InFlightBytesMax":33554432,"Partitions":'"$partitions"'}' > scenario.json
  "$bench/bin/Release/net10.0/LogBroker.Bench" load --servers "$LOGBROKER_SERVERS" --topic written --scenario-file scenario.json --phase run \
    | sed -E 's/.*"Produced":\{[^}]*"Bytes":([0-9]+),"Seconds":([0-9.]+).*/\1 \2/' \
    | awk '{ printf "write LogBroker, MB/s\t%.0f\n", $1 / $2 / 1e6 }'
  "$logbroker" topic delete written --yes > delete.err 2>&1
}

measure_copy() {
  local started=${EPOCHREALTIME/./} pid sample peak=0
  "$logbroker" mirror run "$kafka" --until-caught-up > mirror.err 2>&1 &
  pid=$!
  while sample=$(peak_mb "$pid"); do
    peak=$sample
    sleep 0.1
  done
  wait "$pid" || fail "the copy failed"
  printf '%s\t%s\n' "copy, MB/s" $((records * 1000 / (${EPOCHREALTIME/./} - started))) "peak memory of the copy, MB" "$peak"
}

measure_lag() {
  "$logbroker" mirror run "$kafka" > mirror.err 2>&1 &
  local pid=$!
  load_java lag "$kafka" 127.0.0.1:9092
  printf '%s\t%s\n' "peak memory under load, MB" "$(peak_mb "$pid")"
  kill -TERM "$pid"
  wait "$pid"
}

for partitions in "$@"; do
  start_kafka 1 log.flush.interval.messages=9223372036854775807
  start_broker
  "$KAFKA_HOME/bin/kafka-topics.sh" --bootstrap-server "$kafka" --create --topic mirrored --partitions "$partitions" > create.err 2>&1
  # Creates the target's topic, which the other two rates do not include either.
  "$logbroker" mirror run "$kafka" --until-caught-up > mirror.err 2>&1
  load_java fill "$kafka" "$records"
  sync -f .
  load_java read "$kafka" "$records" | report
  measure_write | report
  sync -f .
  measure_copy | report
  measure_lag | report
  kill_broker
  rm -r data
  stop_kafka
done
