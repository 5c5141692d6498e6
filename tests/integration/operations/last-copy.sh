#!/usr/bin/env bash
# Two of three data directories are deleted under load. Types the commands of docs/operations/recovery.md as printed, and checks that every record of
# the last copy is served at its offset, with the offsets of a group and with a user.
# shellcheck disable=SC2154
set -euo pipefail
# shellcheck source=tests/integration/security/hosts.bash
source "$(dirname "$0")/../security/hosts.bash"
cd "$work"
password=$(head -c 12 /dev/urandom | base64)

# A broker is started on the host that it names; the commands for a data directory run on host1.
type_page() {
  local command
  while read -r -u 3 command; do
    echo "\$ $command"
    case $command in
      logbrokerd*) eval "start_node $(cut -d ' ' -f 3 <<< "$command") ${command#logbrokerd}" ;;
      *storage*) (cd host1 && eval "$command") ;;
      *) eval "timeout 120 $command" ;;
    esac
  done 3< <(awk '$0 == "```bash" { on = 1; next } /^```/ { on = 0 } on' "$root/docs/operations/$1")
}

as_shop() { LOGBROKER_PROFILES=/dev/null LOGBROKER_PASSWORD=$password logbroker "$@" -s "$server" --tls-ca certs/ca.crt --user shop; }
on_disk() { logbroker storage dump host1/data --topic orders --records --format '%p %o %v' | sort; }
has_records() { [ "$(on_disk | wc -l)" -ge "$1" ]; }
committed() { logbroker group describe billing -o json | grep -P '"(partition|committed)"'; }
commits_of() { logbroker storage dump "host$1/data" --internal --topic __consumer_offsets --records --format '%p %o'; }
has_commits() { [ "$(commits_of 1)" = "$(commits_of 2)" ] && [ "$(commits_of 1)" = "$(commits_of 3)" ]; }

start_secured_cluster "$password"
server=host1:7070
seq -f '%g:first' 1000 | as_shop produce orders -K :
as_shop consume orders --group billing --count 400 > /dev/null
committed > committed.before
eventually "node 1 has the commits" has_commits

seq -f '%.0f:load' 2000000 > load.lines
logbroker produce orders load.lines -K : --rate 10k/s 2> load.err &
children+=("$!")
eventually "the load runs" has_records 10000
rm -rf host2/data host3/data 2> /dev/null || true
for node in 2 3 1; do stop_node "$node" KILL; done
kill -KILL "${children[-1]}"
rm -rf host2/data host3/data
on_disk > expected

type_page recovery.md
until_healthy

# The two new disks alone must have all of it.
stop_node 1 TERM
server=host2:7070
as_shop consume orders --format '%p %o %v' | sort | cmp - expected || fail "the records are not those of the last copy"
committed | cmp - committed.before || fail "the group has other offsets"
echo after | as_shop produce orders
pass "$(wc -l < expected) records of the last copy at their offsets, with a group's offsets and a user"
