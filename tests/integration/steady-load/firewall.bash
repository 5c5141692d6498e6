# Sourced by run.sh: checks that the page's firewall is enforced, and that it opens enough.
# shellcheck shell=bash
: "${work:?}"

# connects MACHINE HOST PORT
connects() { on "$1" "timeout 1 bash -c ': < /dev/tcp/$2/$3'"; }

# https HOST PATH OPTION...: a request of the user shop.
https() {
  curl -sS --fail-with-body --noproxy '*' --max-time 30 --cacert "$work/workstation/home/certs/ca.crt" "https://$1:7080$2" "${@:3}"
}

# Every node must serve every partition, whichever node leads it.
check_firewall() {
  local host partition password response
  ! connects host1 host2 9092 || wrong "the firewall lets a node reach another's Kafka port"
  ! connects workstation host2 7071 || wrong "the firewall lets a client reach the peer port"

  password=$(< "$work/workstation/home/shop.password")
  logbroker --quiet topic create webhooks --partitions 3
  for host in host1 host2 host3; do
    for partition in 0 1 2; do
      response=$(https "$host" "/v1/topics/webhooks/records/raw?partition=$partition" -u "shop:$password" -d "by-$host" 2>&1) \
        || wrong "$host does not write to partition $partition over HTTP: $response"
    done
  done
  for host in host1 host2 host3; do
    response=$(https "$host" /v1/topics/webhooks/records -u "shop:$password" 2>&1) || true
    [ "$(grep -c by-host <<< "$response")" -eq 9 ] || wrong "$host does not return all 9 records over HTTP: $response"
    https "$host" /console/api/session --cookie-jar cookies --json "{\"user\": \"shop\", \"password\": \"$password\"}" > /dev/null
    response=$(https "$host" '/console/api/export?topic=webhooks' --cookie cookies 2>&1) || true
    [ "$(grep -c by-host <<< "$response")" -eq 9 ] || wrong "the console of $host does not export all 9 records: $response"
  done
}
