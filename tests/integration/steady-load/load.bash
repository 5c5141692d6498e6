# Sourced by run.sh: the steady load. The command line stands for the SDK, on which it is built, and kcat for Kafka's clients.
#
#   topic    producer  reader               kept
#   orders   SDK       the group billing    for 40 s
#   clicks   kcat      the group analytics  for 40 s, and in the archive
#   prices   kcat                           compacted
#   mail     SDK       the queue mail
# shellcheck shell=bash
: "${work:?}"
declare -A producer_pids reader_pids

# -E keeps kcat running while a node is down.
kcat=(kcat -q -E -F kcat.properties -b 'host1,host2,host3')

# records PER_BURST BYTES: prints bursts of lines KEY:VALUE, five a second, until the load is stopped.
records() {
  local value number=0 pause end
  value=$(head -c "$2" /dev/zero | tr '\0' x)
  exec {pause}<> <(:)
  until [ -e "$work/stop" ]; do
    for ((end = number + $1; number < end; number++)); do
      echo "key-$((number % 100)):$value"
    done
    read -r -t 0.2 -u "$pause" || true
  done
}

# start_producer TOPIC PER_BURST BYTES PROGRAM...
start_producer() {
  enter workstation "${@:4}" < <(records "$2" "$3") 2> "$work/producer-$1.err" &
  producer_pids[$1]=$!
  children+=("$!")
}

# start_reader NAME PROGRAM...: the program prints a line for each record.
start_reader() {
  enter workstation "${@:2}" < /dev/null > "$work/$1.out" 2> "$work/$1.err" &
  reader_pids[$1]=$!
  children+=("$!")
}

has_printed_more() { [ "$(wc -l < "$work/$1.out")" -gt "$2" ]; }

until_readers_advance() {
  local name
  for name in "${!reader_pids[@]}"; do
    eventually "$name gets records" has_printed_more "$name" "$(wc -l < "$work/$name.out")"
  done
}

start_load() {
  local shop=(logbroker --profile shop --timeout 2m)
  local producer=(-P -K : -X enable.idempotence=true -X batch.size=32768) # a batch must fit into a segment
  logbroker acl allow shop --producer --consumer --topic '*' --group '*'
  logbroker topic alter orders --set segment.bytes=262144 --set retention.ms=40000 --yes
  logbroker topic create clicks -c segment.bytes=262144 -c remote.storage.enable=true -c local.retention.ms=40000
  logbroker topic create prices -c segment.bytes=65536 -c cleanup.policy=compact
  logbroker queue create mail
  printf '%s\n' security.protocol=SASL_SSL ssl.ca.location=certs/ca.crt sasl.mechanism=SCRAM-SHA-512 sasl.username=shop \
    "sasl.password=$(< "$work/workstation/home/shop.password")" > "$work/workstation/home/kcat.properties"

  start_producer orders 60 500 "${shop[@]}" produce orders -K :
  start_producer clicks 60 500 "${kcat[@]}" "${producer[@]}" -t clicks
  start_producer prices 20 200 "${kcat[@]}" "${producer[@]}" -t prices
  start_producer mail 1 100 "${shop[@]}" produce mail -K :
  start_reader billing "${shop[@]}" consume orders --group billing --format %o
  start_reader analytics "${kcat[@]}" -u -f '%o\n' -X auto.offset.reset=earliest -G analytics clicks
  start_reader mail "${shop[@]}" queue work mail -- echo sent
  until_readers_advance
} > "$work/load.err" 2>&1

# A producer exits with 0 only if all its records were acknowledged.
stop_load() {
  local name
  until_readers_advance
  touch "$work/stop"
  for name in "${!producer_pids[@]}"; do
    wait "${producer_pids[$name]}" || wrong "the producer of $name exited with $?: $(tail -n 3 "$work/producer-$name.err")"
  done
  expect 'logbroker_consumer_group_lag_max{group=~"billing|analytics"}' 0
  expect 'logbroker_queue_records{queue="mail"}' 0
  expect logbroker_produce_queue_bytes 0
  kill "${reader_pids[@]}"
}
