#!/usr/bin/env bash
# Clients of Confluent's Schema Registry as they come from their package registries, against three nodes. In each round, each client
# registers a newer schema for its topics, is refused an incompatible one, and writes a record. Meanwhile the controller is killed with
# kill -9. Then each client reads the records of all clients, with the schemas of the node that was killed.
# Writers and readers print "TOPIC SCHEMA_ID ROUND CITY" for each record. A topic's name ends with its format.
set -euo pipefail
# shellcheck source=tests/integration/smoke/broker.bash
source "$(dirname "$0")/../../integration/smoke/broker.bash"
cluster=$work/cluster
end_others() { "$logbroker" dev down --wipe --dir "$cluster" > /dev/null 2>&1 || true; }
cd "$work"

project=$root/tests/compatibility/LogBroker.RegistryClients
dotnet_client=$project/bin/$configuration/net10.0/LogBroker.RegistryClients
[ -x "$dotnet_client" ] || dotnet build "$project" -c "$configuration" --nologo -v quiet >&2
cp -r "$root/tests/compatibility/registry/clients" clients
npm ci --prefix clients --ignore-scripts --prefer-offline --no-audit --no-fund > npm.err 2>&1 || fail "npm could not install the JavaScript clients"

clients=(dotnet confluent kafkajs)
declare -A formats=([dotnet]="avro json" [confluent]="avro json protobuf" [kafkajs]="avro json")
declare -A pids

# start CLIENT write|read REGISTRY_URLS TOPIC...
start() {
  local program=(node clients/client.js "$1")
  [ "$1" != dotnet ] || program=("$dotnet_client")
  timeout 240 "${program[@]}" "$2" "$3" "$kafka" "${@:4}" > "$1.$2" 2> "$1.$2.err" &
  pids[$1]=$!
}

finish_all() {
  local client
  for client in "${clients[@]}"; do
    wait "${pids[$client]}" || fail "the $client client failed to $1"
  done
}

last_round() { awk '{ round = $3 } END { print round + 0 }' "$1.write"; }

until_more_rounds() {
  local client
  local -A wanted
  for client in "${clients[@]}"; do
    wanted[$client]=$(($(last_round "$client") + $1))
  done
  for client in "${clients[@]}"; do
    until [ "$(last_round "$client")" -ge "${wanted[$client]}" ]; do
      kill -0 "${pids[$client]}" 2> /dev/null || fail "the $client client ended in round $(last_round "$client")"
      sleep 0.1
    done
  done
}

export LOGBROKER__Groups__InitialRebalanceDelay=0 LOGBROKER__Groups__OffsetsPartitions=1
eval "$("$logbroker" dev up --nodes 3 --registry --dir "$cluster" --server-path "$logbrokerd" 2> dev.err)"
[ -n "${LOGBROKER_SERVERS:-}" ] || fail "no cluster"
kafka=$(sed -n 's/.*bootstrap.servers=//p' dev.err)
IFS=, read -r -a urls < <(sed -n 's/.*schema.registry.url=//p' dev.err)
controller=$("$logbroker" cluster status -o json | sed -n 's/.*"controllerNodeId": *\([0-9]*\).*/\1/p')
victim=${urls[controller - 1]}
survivor=${urls[controller % 3]}

# Confluent's clients begin with the controller and must fail over. The client of kafkajs takes only one address.
declare -A first_urls=([dotnet]="$victim,$survivor" [confluent]="$victim,${urls[(controller + 1) % 3]}" [kafkajs]=$survivor)
for client in "${clients[@]}"; do
  topics=()
  for format in ${formats[$client]}; do
    "$logbroker" topic create "$client-$format" --partitions 1 -q > /dev/null
    topics+=("$client-$format")
  done
  start "$client" write "${first_urls[$client]}" "${topics[@]}"
done

until_more_rounds 3
"$logbroker" dev kill "$controller" --dir "$cluster" > dev.out 2>&1
until_more_rounds 4
touch stop
finish_all write
sort -u ./*.write > written
"$logbroker" dev up --dir "$cluster" > dev.out 2>&1 || fail "node $controller did not start again: $(cat dev.out)"

# Each subject has exactly the schemas that its writer used, in their order.
while read -r topic; do
  used=$(awk -v topic="$topic" '$1 == topic { print $2 }' ./*.write | uniq | paste -sd ' ')
  stored=$(curl -fsS --noproxy '*' "$victim/schemas?subjectPrefix=$topic-value" | grep -o '"version":[0-9]*,"id":[0-9]*' | sed 's/.*://' | paste -sd ' ')
  [[ $used = "$stored" && $used = *' '* ]] || fail "$topic was written with the ids $used, but its subject has $stored"
done < <(cut -d ' ' -f 1 written | uniq)
pass "three clients evolved $(cut -d ' ' -f 1,2 written | uniq | wc -l) versions and were refused each incompatible one, through a kill of the controller"

for client in "${clients[@]}"; do
  grep -E "^[a-z]+-(${formats[$client]// /|}) " written > "$client.expected"
  mapfile -t topics < <(cut -d ' ' -f 1 "$client.expected" | uniq)
  start "$client" read "$victim" "${topics[@]}"
done
finish_all read
for client in "${clients[@]}"; do
  sort -u "$client.read" | diff "$client.expected" - || fail "the $client client did not read what was written"
  pass "the $client client read $(wc -l < "$client.expected") records of all clients in ${formats[$client]// /, }"
done
"$logbroker" dev down --dir "$cluster" > dev.out 2>&1 || fail "the nodes did not stop: $(cat dev.out)"
