# Sourced by run.sh: one broker, which leads everything.
# shellcheck shell=bash
data_directories=("$work/data")

brokers_up() {
  broker_flags=(--data-dir "$work/data" --grpc 127.0.0.1:0 --http 127.0.0.1:0 --kafka "")
  start_broker
  broker_flags=(--data-dir "$work/data" --grpc "$LOGBROKER_SERVERS" --http 127.0.0.1:0 --kafka "")
}

kill_leader() {
  kill_broker
  start_broker
}

brokers_down() { stop_broker; }
