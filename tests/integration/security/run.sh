#!/usr/bin/env bash
# docs/operations/security.md on three nodes in three network namespaces: its commands as printed, every client with a password and without, and
# certificates and their authority replaced under load. Then a cluster with a shared secret replaces that and changes over to mutual TLS, under
# load too. KAFKA_HOME names an unpacked distribution of Kafka whose tools join in, and GRPCURL that program.
# Guarantee: Every call is authenticated and authorised
set -euo pipefail
# shellcheck source=tests/integration/security/hosts.bash
source "$(dirname "$0")/hosts.bash"
# shellcheck source=tests/integration/security/clients.bash
source "$(dirname "$0")/clients.bash"
cd "$work"
password=$(head -c 12 /dev/urandom | base64)
printed() { awk -v fence='```'"$1" '$0 == fence { on = 1; next } /^```/ { on = 0 } on' "$root/docs/operations/security.md"; }

type_the_commands() {
  start_secured_cluster "$password"
  eval "$(printed sh)"
  pass "a secured cluster with the page's flags and ACLs"
}

# Produces numbered records until end_load.
begin_load() {
  rm -f enough
  logbroker topic create load
  { for ((i = 1; i <= 50000; i++)); do [ ! -e enough ] || break; seq -f "$i.%g" 20; sleep 0.05; done; } | tee sent | logbroker produce load 2> load.err &
  load=$!
  children+=("$load")
  eventually "the load begins" eval '[ -n "$(logbroker consume load)" ]'
}

end_load() {
  touch enough
  wait "$load" || fail "the producer failed: $(cat load.err)"
  logbroker consume load | sort | cmp - <(sort sent) || fail "records were lost or doubled"
  pass "$1: $(wc -l < sent) records, none failed"
}

# Runs a command that changes the nodes' files, and waits until each has read them.
renew_by() {
  local node before=()
  for node in 1 2 3; do before[node]=$(grep -c 'New connections use' "node-$node.err"); done
  "$@" > /dev/null
  for node in 1 2 3; do
    eventually "node $node reads its new files" eval '[ "$(grep -c "New connections use" "node-$node.err")" -gt "${before[node]}" ]'
  done
}

replace_certificates() {
  begin_load
  renew_by logbroker certs renew
  cp -r certs/admin old-admin
  local steps step
  mapfile -t steps < <(printed shell | grep '^logbroker certs replace-ca')
  for step in "${steps[@]}"; do
    renew_by eval "$step"
    says User:admin logbroker whoami
  done
  cp certs/ca.crt old-admin
  refused "a certificate of the old authority" 'not a trusted authority' logbroker whoami -s host1:7070 --tls-dir old-admin
  restart_node 2 --node-id 2 --host host2 --cluster "$nodes" --tls-dir certs/node-2 --super-user admin
  says User:node-1 logbroker whoami -s host2:7070 --tls-dir certs/node-1
  end_load "certificates and authority replaced"
  [ -z "$(grep -rlsFf - node-*.err host?/data /proc/[0-9]*/cmdline <<< "$password")" ] || fail "the password is shown"
}

change_over() {
  local node step secret=(--peer-secret-file "$work/secret")
  rm -r host?/data "$LOGBROKER_PROFILES"
  export LOGBROKER_SERVERS=host1:7070,host2:7070,host3:7070
  open() { "$1" "$2" --node-id "$2" --host "host$2" --cluster "$nodes" --insecure "${@:3}"; }
  head -c 24 /dev/urandom | base64 > secret
  for node in 1 2 3; do open start_node "$node" "${secret[@]}"; done
  until_healthy
  grep -q 'accepts connections without TLS' health.out || fail "cluster health does not name what is open: $(cat health.out)"
  begin_load

  # The first node that restarts knows the new secret only.
  head -c 24 /dev/urandom | base64 > secret
  for step in accept prefer require; do
    [ "$step" != require ] || secret=()
    for node in 1 2 3; do open restart_node "$node" "${secret[@]}" --tls-dir "certs/node-$node" --tls:clients false --peer-tls "$step"; done
  done

  # Its peers trust only the certificate in --peer-tls-dir.
  logbroker certs create --nodes "$nodes" --out public 2> /dev/null
  open restart_node 1 --tls-dir "$work/public/node-1" --tls:clients false --peer-tls-dir certs/node-1
  ! grep 'accepts connections without TLS' health.out || fail "links are still open"
  end_load "secret replaced, and links changed over to mutual TLS"
}

type_the_commands
try_clients
replace_certificates
for node in 1 2 3; do stop_node "$node" KILL; done
change_over
