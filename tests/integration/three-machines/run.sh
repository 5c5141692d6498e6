#!/usr/bin/env bash
# run.sh PACKAGES: types docs/operations/three-machines.md as printed, with the Debian package and the archive in the directory PACKAGES.
set -euo pipefail
packages=$(realpath "${1:?usage: run.sh DIRECTORY-OF-PACKAGES}")
# shellcheck source=tests/integration/three-machines/machines.bash
source "$(dirname "$0")/machines.bash"

# printed TIMES PATTERN
printed() { [ "$(grep -cP "$2" output)" -eq "$1" ] || fail "the commands did not print '$2' $1 times"; }

[ "$(wc -w < "$page")" -le 900 ] || fail "the page has $(wc -w < "$page") words, and may have 900"
cd "$work"
start_machines
type_the_page '.*'

printed 2 '^replicationFactor\t3$'
printed 4 '^results\t(write|read)\t[1-9]'
printed 2 '^(placed|paid)$'
printed 1 '^exit code 10$'
topics=$(on workstation 'logbroker topic list')
[[ $topics != *logbroker-perf-* ]] || fail "perf left a topic: $topics"
on workstation 'ls /usr/share/logbroker/monitoring/{prometheus.yml,alerts.yml,dashboard.json}'
for name in host1 host2 host3; do
  on "$name" 'test -L /etc/systemd/system/multi-user.target.wants/logbrokerd.service' || fail "$name would not start the node at boot"
  on "$name" 'stat -c %U /var/lib/logbroker/meta.json' | grep -qx logbroker || fail "$name has no data of the user logbroker on its volume"
done
pass "three-machines.md as printed"

# A user who may not delete the topic must not create it. The hint must be enough for the next run.
on workstation 'logbroker acl allow shop --producer --topic logbroker-perf- --prefix'
perf='logbroker --profile shop perf --max-size 1MiB'
! on workstation "$perf" 2> refusal || fail "perf ran without the permission to delete its topic"
cat refusal
[ "$(on workstation 'logbroker topic list' | cut -f 1)" = "$(cut -f 1 <<< "$topics")" ] || fail "the refused perf left a topic"
on workstation "$(grep -o 'logbroker acl allow .*' refusal)"
eventually "perf runs with the ACL of its hint" on workstation "$perf"
pass "perf with a password, and with the permissions that it asks for"

start_machine spare
cp "$packages"/logbroker-*-linux-*.tar.gz spare/home
on spare "$(sed -n '/^## The service/,/^## /p' "$root/docs/start/installing.md" \
  | awk '/^```/ { on = !on; next } on && !/^systemctl/ { sub(/x64/, "*"); print }')"
on spare '/usr/local/bin/logbroker version && grep -q /srv/log /etc/logbroker/logbrokerd.env'
pass "installing.md installs the service from an archive"
