#!/usr/bin/env bash
# A rolling upgrade from the first release, and back: three nodes are replaced one after the other while records are produced. What the
# released version cannot read is refused until all are replaced, and from its first use on nodes of that version are refused. That version is
# built from the repository's history, or is the logbrokerd and the logbroker that RELEASED_SERVER and RELEASED_CLI name.
set -euo pipefail
released=8030e7e
count=${RECORDS:-75000}
# shellcheck source=tests/compatibility/upgrade/released.bash
source "$(dirname "$0")/released.bash"

# `logbroker dev` names a port for Kafka clients, which the released version does not know.
mkdir "$work/without-kafka"
cat > "$work/without-kafka/logbrokerd" << END
#!/usr/bin/env bash
flags=()
while [ \$# -gt 0 ]; do
  if [ "\$1" = --kafka ]; then shift; else flags+=("\$1"); fi
  shift
done
exec $(printf %q "$RELEASED_SERVER") "\${flags[@]}"
END
chmod +x "$work/without-kafka/logbrokerd"
released_directory=$work/without-kafka

# Writes a record that only this version reads. A short one would stay as it is.
squeeze() { printf '%s%01000d\n' "$1" 0 | "$logbroker" produce squeezed --compression zstd > squeeze.out 2>&1; }

squeeze_is_refused() {
  if squeeze early; then fail "a batch compressed by zstd was taken $1"; fi
  grep -Eq 'require support on every node of the cluster|codec zstd is not supported' squeeze.out \
    || fail "not refused as expected $1: $(cat squeeze.out)"
}

# Only a controller of this version knows the calls.
changes_are_refused() {
  local change peer
  "$logbroker" cluster transfer-leader __cluster_metadata/0 --to 1 > change.out 2>&1 || fail "node 1 does not lead: $(cat change.out)"
  peer=$("$logbroker" cluster nodes -o json | grep -Po '"peerAddress": *"127.0.0.1:\K\d+' | sed -n 1p)
  for change in "add-node 4 127.0.0.4:$peer" "reassign --topic orders --partition 0 --to 1,2 --apply"; do
    # shellcheck disable=SC2086 # the words of a command
    if "$logbroker" cluster $change > change.out 2>&1; then fail "\"$change\" was taken while node 3 runs the released version"; fi
    grep -Eq 'nodes? 3\b' change.out || fail "the refusal of \"$change\" does not name node 3: $(cat change.out)"
  done
  pass "changes of nodes and replicas are refused while node 3 runs the released version"
}

move() {
  "$logbroker" cluster reassign --topic orders --partition 0 --to "$1" --apply --wait --timeout 60s > change.out 2>&1 \
    || fail "orders/0 did not move to $1: $(cat change.out)"
}

# Waits until the log of a node says something since its last start.
until_logged() {
  local node=$1 what=$2 from=$3 waited=0
  until tail -n "+$from" "$cluster/node-$node.log" | grep -q "$what"; do
    waited=$((waited + 1))
    [ "$waited" -lt 300 ] || fail "node $node does not say \"$what\": $(tail -n 5 "$cluster/node-$node.log")"
    sleep 0.1
  done
}

# Starts the released version on a node that is not to take part any more.
return_is_refused() {
  local node=$1 what=$2 from
  from=$(($(wc -l < "$cluster/node-$node.log") + 1))
  runs "$RELEASED_SERVER"
  "$logbroker" dev restart "$node" --dir "$cluster" > dev.out 2>&1 || fail "node $node did not start: $(cat dev.out)"
  until_logged "$node" "$what" "$from"
  replace_nodes "$logbrokerd" "$node"
}

cd "$work"
runs "$RELEASED_SERVER"
eval "$("$logbroker" dev up --nodes 3 --dir "$cluster" --server-path "$work/current/logbrokerd" 2> dev.err)"
[ -n "${LOGBROKER_SERVERS:-}" ] || fail "no cluster: $(cat dev.err)"
"$logbroker" topic create orders --partitions 3
"$logbroker" topic create squeezed --partitions 3
seq "$count" > expected
"$logbroker" produce orders expected --rate 1500/s > produce.out 2> produce.err &
producer=$!
children+=("$producer")

replace_nodes "$logbrokerd" 1 2
squeeze_is_refused "while node 3 runs the released version"
changes_are_refused
replace_nodes "$logbrokerd" 3
kill -0 "$producer" 2>/dev/null || fail "the producer ended during the upgrade: $(cat produce.err)"
pass "all nodes run this version"
replace_nodes "$RELEASED_SERVER" 3 2 1
kill -0 "$producer" 2>/dev/null || fail "the producer ended during the way back: $(cat produce.err)"
pass "all nodes run the released version again"
squeeze_is_refused "by the released version"
replace_nodes "$logbrokerd" 2 1 3

status=0
wait "$producer" || status=$?
children=()
[ "$status" -eq 0 ] || fail "the producer ended with $status: $(cat produce.err)"
"$logbroker" consume orders > consumed
sort -n consumed | cmp - expected || fail "$(wc -l < consumed) records of $count"
pass "$count records, none lost, none twice"

# Used for the first time while a node is away, which then comes back with the released version.
# It is stopped, not killed: a crash may leave a journal, for which that version refuses the directory before it meets a peer.
away=$(pgrep -f "logbrokerd .*$cluster/node-3")
kill -TERM "$away"
timeout 60 bash -c "while [ -e /proc/$away/exe ]; do sleep 0.1; done" || fail "node 3 did not stop"
waited=0
until squeeze on; do
  waited=$((waited + 1))
  [ "$waited" -lt 10 ] || fail "zstd is not taken after the upgrade: $(cat squeeze.out)"
  sleep 1
done
return_is_refused 3 'node 3 runs a version that does not support the feature codecs'
return_is_refused 2 'metadata record of unknown kind 9'
[[ "$("$logbroker" consume squeezed)" = on0* ]] || fail "the record that was compressed by zstd is not there"
pass "what the released version cannot read is taken after the upgrade, and that version is refused"

# Node 1 gives its replica up, and node 3 copies a new one.
! grep -Eq '"formatVersion(Without)?": *2' "$cluster"/node-?/meta.json || fail "a directory has format 2 before the first move"
move 1,2
move 3,2
"$RELEASED_CLI" consume orders -s "${LOGBROKER_SERVERS%%,*}" > consumed || fail "the released command line cannot read what has moved"
sort -n consumed | cmp - expected || fail "the released command line read $(wc -l < consumed) records of $count"
pass "a partition moves after the upgrade, and the released command line reads it"

"$logbroker" dev down --dir "$cluster" > dev.out 2>&1 || fail "the nodes did not stop: $(cat dev.out)"
status=0
timeout 60 "$RELEASED_SERVER" --data-dir "$cluster/node-3" --grpc 127.0.0.1:0 --http 127.0.0.1:0 > refusal.out 2>&1 || status=$?
if [ "$status" -ne 78 ] || ! grep -q 'this program reads up to 1: use a newer program' refusal.out; then
  fail "the released version ended with $status on a directory of format 2: $(cat refusal.out)"
fi
pass "the released version refuses a directory that took part in a move"
for directory in "$cluster"/*/; do
  [ ! -f "$directory/meta.json" ] || "$logbroker" storage verify "$directory" || fail "damage in $directory"
done
