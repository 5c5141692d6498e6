#!/usr/bin/env bash
# Measures the speed goals of the archive in paired runs against MinIO. Needs a Release build, curl, and 2.2 times --move-mb in TMPDIR.
set -euo pipefail

usage() {
  cat << 'END'
usage: bench/archive.sh [OPTION N]... [produce] [read] [move] [start]

  --rounds 3        pairs of runs; the report has their medians
  --seconds 8       produce: the length of a run, after half as long a warm-up
  --read-mb 3000    read: the size of the topic
  --move-mb 10000   move: the size of the partition; one pair
  --local-mb 200    move: its local retention
  --objects 1000    start: with this many objects, and with ten times as many
END
}

declare -A option=([rounds]=3 [seconds]=8 [read-mb]=3000 [move-mb]=10000 [local-mb]=200 [objects]=1000)
goals=()
while [ $# -gt 0 ]; do
  case $1 in
    produce | read | move | start) goals+=("$1") ;;
    -h | --help) usage && exit ;;
    *)
      [[ $1 == --?* && -n ${option[${1#--}]:-} && ${2:-} =~ ^[1-9][0-9]*$ ]] || { usage >&2 && exit 2; }
      option[${1#--}]=$2
      shift
      ;;
  esac
  shift
done
[ ${#goals[@]} -gt 0 ] || goals=(produce read move start)

# shellcheck source=tests/integration/smoke/broker.bash
source "$(dirname "$0")/../tests/integration/smoke/broker.bash"
# shellcheck source=tests/support/minio.bash
source "$root/tests/support/minio.bash"
bench=$root/bench/LogBroker.Bench/bin/Release/net10.0/LogBroker.Bench
[ -x "$bench" ] || dotnet build "$root/bench/LogBroker.Bench" -c Release --nologo -v quiet >&2
cd "$work"
end_others() { "$logbroker" dev down --wipe --dir "$work/cluster" > /dev/null 2>&1 || true; }
start_minio "$work/minio"
children+=("$minio_pid")
export LOGBROKER_TIMEOUT=10m LOGBROKER__Archive__Endpoint=$minio_endpoint LOGBROKER__Archive__UploadInterval=1s \
  LOGBROKER__Storage__RetentionCheckInterval=500ms
broker_flags=(--grpc 127.0.0.1:0 --http 127.0.0.1:0 --kafka "")
archived=(-c remote.storage.enable=true)

median() { sort -g "$1" | awk '{ value[NR] = $1 } END { print (value[int((NR + 1) / 2)] + value[int(NR / 2) + 1]) / 2 }'; }

# report WHAT FILE FILE UNIT GOAL
report() {
  awk -v what="$1" -v a="$(median "$2")" -v b="$(median "$3")" -v unit="$4" -v goal="$5" \
    'BEGIN { printf "%-62s %10.3f %10.3f %-4s %7.3f  %s\n", what, a, b, unit, a / b, goal }'
}

seconds() {
  local began=$EPOCHREALTIME
  "$@" > /dev/null
  awk "BEGIN { print $EPOCHREALTIME - $began }"
}

# load TOPIC PHASE FIELDS: prints the result of a scenario with these JSON fields.
load() {
  echo "{\"Name\":\"ARCHIVE\",\"Workload\":\"ARCHIVE\",\"Class\":\"B\",$3}" > scenario.json
  "$bench" load --servers "$LOGBROKER_SERVERS" --topic "$1" --scenario-file scenario.json --phase "$2"
}

# mb_per_second Produced|Consumed
mb_per_second() { sed -E "s/.*\"$1\":\{[^}]*\"Bytes\":([0-9]+),\"Seconds\":([0-9.]+).*/\1 \2/" | awk '{ print $1 / $2 / 1e6 }'; }

cpu_seconds() { awk -v hz="$(getconf CLK_TCK)" '{ print ($14 + $15) / hz }' "/proc/$1/stat"; }

# until_status TOPIC CONDITION: on the columns of its partition in `archive status`, where $5 is the local start, $6 the archive's end, and $7 the log's.
until_status() {
  local deadline=$((SECONDS + 900))
  until "$logbroker" archive status "$1" | awk -F '\t' "\$1 == \"partitions\" && ($2) { found = 1 } END { exit !found }"; do
    [ "$SECONDS" -lt "$deadline" ] || fail "topic $1 was not archived: $("$logbroker" archive status "$1")"
    sleep 1
  done
}

until_only_archived() { until_status "$1" "\$6 == \$7 && \$5 >= 0.98 * \$7"; }

use_prefix() { export LOGBROKER__Archive__Url=s3://archive/$1; }

# Ends the broker, and deletes its data and objects.
discard() {
  [ -z "$broker_pid" ] || kill_broker
  rm -rf data "minio/archive/${LOGBROKER__Archive__Url##*/}"
  sync -f .
}

goal_produce() {
  local round kind before timing
  timing=$(awk -v s="${option[seconds]}" 'BEGIN { printf "\"Duration\":\"00:%02d:%02d\",\"Warmup\":\"00:%02d:%04.1f\"", s / 60, s % 60, s / 120, s / 2 % 60 }')
  local kinds=(plain archived)
  for ((round = 1; round <= option[rounds]; round++)); do
    for kind in "${kinds[@]}"; do
      use_prefix "produce-$round-$kind"
      start_broker
      "$logbroker" topic create t --partitions 4 -c "remote.storage.enable=$([ "$kind" = archived ] && echo true || echo false)" --quiet
      before=$(cpu_seconds "$minio_pid")
      load t run "\"Kind\":\"Ingest\",\"Partitions\":4,\"Producers\":2,$timing" | mb_per_second Produced >> "produce-$kind"
      cpu_seconds "$broker_pid" >> "broker-cpu-$kind"
      awk "BEGIN { print $(cpu_seconds "$minio_pid") - $before }" >> "minio-cpu-$kind"
      "$logbroker" archive status t | awk -F '\t' '$1 == "topics" { print $6 / 1e6 > "uploaded.mb"; print ($6 + $7) / 1e6 > "written.mb" }'
      [ "$kind" = plain ] || { cat uploaded.mb >> uploaded && cat written.mb >> written; }

      # MinIO is stopped in both runs, so uploads that are under way hang.
      kill -STOP "$minio_pid"
      sync -f .
      load t run "\"Kind\":\"FixedRate\",\"Partitions\":4,\"RecordsPerSecond\":5000,$timing" \
        | sed -E 's/.*"Ack":\{[^}]*"P99":([0-9.]+),"P999".*/\1/' | awk '{ print $1 / 1000 }' >> "p99-$kind"
      kill_broker
      kill -CONT "$minio_pid"
      discard
    done
    kinds=("${kinds[1]}" "${kinds[0]}")
  done
  report 'produce: while uploading / without the archive' produce-archived produce-plain MB/s 'at least 0.8'
  report '  uploaded / written, when the producers end' uploaded written MB ''
  report '  CPU while uploading: MinIO / broker' minio-cpu-archived broker-cpu-archived s 'both share the cores with the producers'
  report 'produce: p99 while the store hangs / without the archive' p99-archived p99-plain ms 'about 1'
}

# download ENDPOINT: prints the MB/s at which one curl gets the objects of the topic, one after the other.
download() {
  local began=$EPOCHREALTIME bytes
  bytes=$(sed "s|.*|url = \"$1/&\"\noutput = /dev/null|" keys | curl --config - --silent --show-error --fail --noproxy '*' \
    --aws-sigv4 aws:amz:us-east-1:s3 --user dummykey:dummysecret --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
    --write-out '%{size_download}\n' | awk '{ sum += $1 } END { printf "%.0f", sum }')
  awk "BEGIN { print $bytes / ($EPOCHREALTIME - $began) / 1e6 }"
}

goal_read() {
  local round delay endpoint topic_id scenario="\"Kind\":\"CatchUp\",\"PreloadBytes\":${option[read-mb]}000000"
  use_prefix read
  start_broker
  # The load first reads the second topic, to compile the code.
  for topic in t t-warmup; do
    "$logbroker" topic create "$topic" --partitions 1 "${archived[@]}" -c local.retention.ms=1 -c segment.ms=1000 --quiet
  done
  load t prepare "$scenario" > /dev/null
  until_only_archived t
  until_only_archived t-warmup
  topic_id=$("$logbroker" topic describe t | awk -F '\t' '$1 == "topicId" { print $2 }')
  (cd minio && find archive/read -path "*/$topic_id/*" -name '*.log' -prune -print | sort) > keys
  [ -s keys ] || fail "the bucket has no object of topic $topic_id"
  "$bench" delay-proxy --port "${minio_endpoint##*:}" --delay-ms 50 > proxy.out &
  children+=("$!")
  until [ -s proxy.out ]; do sleep 0.1; done
  for delay in 0 50; do
    endpoint=$([ "$delay" -eq 0 ] && echo "$minio_endpoint" || echo "http://$(cat proxy.out)")
    for ((round = 1; round <= option[rounds]; round++)); do
      # A restart empties the broker's cache.
      stop_broker
      LOGBROKER__Archive__Endpoint=$endpoint start_broker
      download "$endpoint" >> "download-$delay"
      load t run "$scenario" | mb_per_second Consumed >> "read-$delay"
    done
    report "read: one reader / curl, with $delay ms added to each request" "read-$delay" "download-$delay" MB/s 'at least 0.7'
  done
  discard
}

goal_move() {
  local segment=$((option[local-mb] * 1000000 / 4))
  use_prefix move
  eval "$("$logbroker" dev up --nodes 3 --dir "$work/cluster" --server-path "$logbrokerd" 2> dev.err)"
  "$logbroker" topic create t --partitions 1 --replication-factor 1 -c "segment.bytes=$segment" --quiet
  move() { "$logbroker" cluster reassign --topic t --partition 0 --to "$1" --apply --wait --quiet; }
  move 1 > /dev/null
  load t prepare "\"Kind\":\"Ingest\",\"PreloadBytes\":${option[move-mb]}000000" > /dev/null
  seconds move 2 > move-plain
  "$logbroker" topic alter t "${archived[@]}" -c "local.retention.bytes=${option[local-mb]}000000" --yes --quiet
  until_status t "\$6 == \$7 && (\$7 - \$5) / \$7 * ${option[move-mb]} < 1.3 * ${option[local-mb]}"
  # The disk must be done with the deleted segments.
  until [ "$(du -sm cluster 2> /dev/null | cut -f 1)" -lt $((option[local-mb] + option[move-mb] / 10 + 500)) ]; do sleep 1; done
  sync -f .
  seconds move 1 > move-archived
  report "move: ${option[move-mb]} MB local / ${option[local-mb]} MB local, command included" move-plain move-archived s 'at least 10'
  end_others
  discard
}

# Until the first archived record is read, which needs the listing.
start_and_read() {
  start_broker
  "$logbroker" consume t --count 1 --quiet
}

goal_start() {
  local round objects few=${option[objects]} many=$((10 * option[objects])) stored=0
  local -x LOGBROKER__Archive__ObjectBytes=1KiB
  use_prefix start
  start_broker
  "$logbroker" topic create t --partitions 1 "${archived[@]}" -c local.retention.ms=1 -c segment.ms=1000 --quiet
  for objects in "$few" "$many"; do
    # Each record is a batch, and each batch an object.
    load t prepare "\"Kind\":\"Ingest\",\"BatchBytesMax\":2048,\"ValueBytes\":1500,\"PreloadBytes\":$(((objects - stored) * 1500))" > /dev/null
    until_only_archived t
    stored=$("$logbroker" archive status t | awk -F '\t' '$1 == "topics" { print $5 }')
    echo "$stored" > "objects-$objects"
    for ((round = 1; round <= option[rounds]; round++)); do
      stop_broker
      seconds start_and_read >> "start-$objects"
      awk '$1 == "RssAnon:" { print $2 / 1000 }' "/proc/$broker_pid/status" >> "memory-$objects"
    done
  done
  report 'start: objects, many / few' "objects-$many" "objects-$few" '' ''
  report 'start: until the first archived record, command included' "start-$many" "start-$few" s 'at most the ratio of objects'
  report 'start: anonymous memory' "memory-$many" "memory-$few" MB 'at most the ratio of objects'
  discard
}

echo "$(git -C "$root" describe --always --dirty 2> /dev/null), $(nproc) cores, $("$LOGBROKER_MINIO" --version | head -n 1)"
printf '%-62s %10s %10s %-4s %7s  %s\n' 'a / b' a b '' ratio goal
for goal in "${goals[@]}"; do
  "goal_$goal"
done
