#!/usr/bin/env bash
# docs/operations/teams.md as printed, on three nodes in three network namespaces. A key file stands in for the identity provider. Then a group's
# permissions through every node, by HTTP and, if KAFKA_HOME names an unpacked distribution of Kafka, by its OAUTHBEARER client.
set -euo pipefail
# shellcheck source=tests/integration/security/hosts.bash
source "$(dirname "$0")/hosts.bash"
# shellcheck source=tests/integration/security/clients.bash
source "$(dirname "$0")/clients.bash"
cd "$work"

# printed SECTION FIRST-LINE: the section's blocks that begin with that line.
printed() {
  awk -v section="## $1" -v first="$2" '/^## / { here = $0 == section } here && index($0, first) == 1 { on = 1 } /^```/ { on = 0 } on' \
    "$root/docs/operations/teams.md"
}
type_section() { eval "$(printed "$1" '# on the workstation')" 2>&1 | tee typed.out; }
shown() { grep -Eq -- "$1" typed.out || fail "the commands did not print '$1'"; }
prints() { [[ $("${@:2}" 2>&1) == *"$1"* ]]; }
url64() { basenc --base64url -w 0 | tr -d =; }

# token USER GROUP
token() {
  local signed
  signed=$(printf '{"alg":"RS256"}' | url64).$(printf '{"iss":"https://login.example.com","aud":"logbroker","sub":"%s","groups":["%s"],"iat":%d,"exp":%d}' \
    "$1" "$2" "$EPOCHSECONDS" "$((EPOCHSECONDS + 3600))" | url64)
  printf '%s.%s' "$signed" "$(printf %s "$signed" | openssl dgst -sha256 -sign provider.key -binary | url64)"
}

make_provider() {
  openssl genrsa -out provider.key 2048 2> /dev/null
  printf '{"keys":[{"kty":"RSA","e":"AQAB","n":"%s"}]}' \
    "$(openssl rsa -in provider.key -noout -modulus | cut -d = -f 2 | basenc -d --base16 | url64)" > provider.json
  export LOGBROKER__Auth__TokenKeys=$work/provider.json
  token ann shop > shop.token
  token bob billing > billing.token
}

# flags_of N
flags_of() { printed 'The nodes' '# on each machine' | sed "1d; s/^logbrokerd//; s/\\\\$//; s/\\\$N/$1/g" | xargs -n 1; }

type_the_page() {
  local node flags
  type_section 'The nodes'
  for node in 1 2 3; do
    mapfile -t flags < <(flags_of "$node")
    start_node "$node" "${flags[@]}"
  done
  type_section 'The teams'
  type_section "A team's first topic"
  shown '^groups.shop'
  shown 'placed$'
  shown 'no permission to Delete topic'
  shown 'partitions=100'
  [ "$(grep -c '^refused$' typed.out)" -eq 2 ] || fail "a team left its prefix or its limits"
  type_section 'Watching it, and keeping it in a file'
  shown '\bann\b'
  shown '\bbob\b'
  grep -q 'Group:billing' cluster.yaml || fail "the file lacks the ACLs"
  pass "teams.md as printed"
}

# The node passes the caller on to each partition's leader.
try_http() {
  read_as() { curl -sS --fail-with-body --cacert certs/ca.crt -H "Authorization: Bearer $(token bob "$1")" "https://$2:7080/v1/topics/shop.orders/records"; }
  local host
  for host in host1 host2 host3; do
    says placed read_as billing "$host"
    refused "a user outside the group" 'not authorised' read_as former "$host"
  done
  pass "groups over HTTP, through every node"
}

try_java() {
  printed "A team's first topic" security.protocol | sed "s|https://login.example.com/token|file:$work/java.token|" > java.properties
  tool() {
    JDK_JAVA_OPTIONS="-XX:TieredStopAtLevel=1 -Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=file:$work/java.token" \
      "$KAFKA_HOME/bin/kafka-$1.sh" --bootstrap-server "$2:9092" --command-config java.properties "${@:3}"
  }
  local host
  for host in host1 host2 host3; do
    token carl shop > java.token
    says "Created topic shop.$host" tool topics "$host" --create --topic "shop.$host"
    token carl former > java.token
    refused "a user who has left the group" 'authori[sz]' tool topics "$host" --create --topic "shop.$host-again"
  done

  logbroker acl allow Group:operators --operation alter --cluster
  token dora operators > java.token
  tool acls host1 --add --deny-principal Group:shop --operation Write --topic shop.orders > /dev/null
  eventually "the group loses its permission" eval '! echo late | logbroker --profile shop produce shop.orders 2> /dev/null'
  logbroker acl delete Group:shop --permission deny -y
  pass "groups with Java's OAUTHBEARER client, through every node"
}

try_a_node_without_the_claim() {
  local flags
  mapfile -t flags < <(flags_of 3 | head -n -2)
  says 'passwords and certificates have no groups' logbroker acl deny Group:interns --operation all --topic '*'
  stop_node 3 TERM
  start_node 3 "${flags[@]}"
  eventually "health names the setting" prints Auth:TokenGroupsClaim logbroker cluster health
  refused "a token" 'this node accepts no token' logbroker --profile shop whoami -s host3
  eventually "a DENY is refused" prints 'needs the same' logbroker acl deny Group:guests --operation all --cluster
  pass "a node without the claim refuses tokens, and the cluster refuses a group's DENY"
}

make_provider
type_the_page
try_http
if [ -n "${KAFKA_HOME:-}" ]; then try_java; else echo "SKIP: Kafka's tools, for KAFKA_HOME is not set"; fi
try_a_node_without_the_claim
