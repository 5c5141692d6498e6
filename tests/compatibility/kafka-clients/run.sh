#!/usr/bin/env bash
# Kafka's clients as they come from their package registries, against three nodes. Each writes and reads with its default settings.
# Then, with idempotence, each writes numbered records and reads them in a group of
# two, all at the same time, while two nodes are killed with kill -9. Every record must be in the log once, and must have been read. Then one
# topic goes through all hands: kafkajs writes it, the SDK and its table read it, it is compacted, and kcat reads what is left.
# Clients with transactions also copy a topic exactly once, through kills.
# A client that cannot be installed is left out, and named. KAFKA_HOME names an unpacked distribution of Kafka whose clients and tools join in,
# and KGO_BENCH the program of that name for franz-go.
# Guarantee: A transaction is atomic
set -euo pipefail
# shellcheck source=tests/integration/smoke/broker.bash
source "$(dirname "$0")/../../integration/smoke/broker.bash"
# shellcheck source=tests/compatibility/kafka-clients/clients.bash
source "$(dirname "$0")/clients.bash"
# shellcheck source=tests/compatibility/kafka-clients/scenes.bash
source "$(dirname "$0")/scenes.bash"
# shellcheck source=tests/compatibility/kafka-clients/defaults.bash
source "$(dirname "$0")/defaults.bash"
# shellcheck source=tests/compatibility/kafka-clients/transactions.bash
source "$(dirname "$0")/transactions.bash"
# shellcheck source=tests/compatibility/kafka-clients/share-groups.bash
source "$(dirname "$0")/share-groups.bash"
count=${RECORDS:-8000}
cluster=$work/cluster
end_others() { "$logbroker" dev down --wipe --dir "$cluster" > /dev/null 2>&1 || true; }
cd "$work"

# So that the last scene need not wait for a compaction.
export LOGBROKER__Storage__CleanerInterval=500ms
install_clients
eval "$("$logbroker" dev up --nodes 3 --dir "$cluster" --server-path "$logbrokerd" 2> dev.err)"
[ -n "${LOGBROKER_SERVERS:-}" ] || fail "no cluster: $(cat dev.err)"
kafka=$(sed -n 's/.*bootstrap.servers=//p' dev.err)
[ -n "$kafka" ] || fail "the cluster does not serve Kafka's clients: $(cat dev.err)"

write_and_read_with_defaults
run_franz_go_with_defaults
count_words_with_defaults
compare_partitioners
write_and_read_through_kills
count_words_through_a_kill
copy_through_kills
pass_one_topic_around
work_in_a_share_group
move_with_kafkas_tool
"$logbroker" dev down --dir "$cluster" > dev.out 2>&1 || fail "the nodes did not stop: $(cat dev.out)"
