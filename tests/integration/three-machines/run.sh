#!/usr/bin/env bash
# run.sh PACKAGES: types docs/operations/three-machines.md as printed, with the Debian package and the archive in the directory PACKAGES.
# The first line of each block names its machine. A machine is a network namespace, and a mount namespace with private overlays of the
# system's directories, so nothing is installed outside. stand-ins/ replaces the programs that need real machines.
set -euo pipefail
packages=$(realpath "${1:?usage: run.sh DIRECTORY-OF-PACKAGES}")
if [ "$(id -u)" -ne 0 ]; then
  echo "SKIP: installing a package and running it as its own user needs root"
  exit 0
fi
# shellcheck source=tests/integration/security/hosts.bash
source "$(dirname "$0")/../security/hosts.bash"
page=$root/docs/operations/three-machines.md
declare -A machine_pids

# Runs in the machine's mount namespace. The overlays are in memory, because a container's own overlay cannot hold another.
mount_machine() {
  local name=$1 disk=$2 directory layer
  cp /etc/hosts "$disk/hosts"
  for directory in etc opt srv usr var; do
    layer=/run/layers/$name/$directory
    mkdir -p "$layer"/{upper,work}
    mount -t overlay overlay -o "lowerdir=/$directory,upperdir=$layer/upper,workdir=$layer/work" "/$directory"
  done
  { echo "127.0.1.1 $name" && cat "$disk/hosts"; } > /etc/hosts
  mkdir -p /var/lib/logbroker "$disk/volume/lost+found"
  mount --bind "$disk/volume" /var/lib/logbroker
  touch "$disk/up"
  exec sleep infinity
}

start_machine() {
  local network=()
  [[ $1 != host? ]] || network=(nsenter "--net=/run/netns/$1")
  mkdir -p "$work/$1/home"
  "${network[@]}" unshare --mount bash -ec "$(declare -f mount_machine); mount_machine \"\$@\"" - "$1" "$work/$1" &
  machine_pids[$1]=$!
  children+=("$!")
  eventually "$1 is up" test -e "$work/$1/up"
}

# on MACHINE COMMANDS. Nothing of the checkout's build is on the PATH.
on() {
  nsenter --target "${machine_pids[$1]}" --mount --net env -i --chdir="$work/$1/home" \
    PATH="$root/tests/integration/three-machines/stand-ins:/usr/sbin:/usr/bin" HOME="$work/$1/home" N="${1#host}" MACHINES="$work" MACHINE="$1" \
    LOGBROKER_TIMEOUT=30s LOGBROKER_TEST_LEASH="${LOGBROKER_TEST_LEASH:-}" bash -euo pipefail -c "$2" < /dev/null
}

end_others() {
  local file
  for file in "$work"/host?.pid; do
    [ ! -e "$file" ] || kill -KILL "$(< "$file")" 2> /dev/null || true
  done
}

type_the_page() {
  local block machine machines
  awk '/^```/ { on = !on; blocks += on; next } on { print > sprintf("block.%02d", blocks) }' "$page"
  for block in block.*; do
    case $(head -n 1 "$block") in
      '# on the workstation') machines=(workstation) ;;
      '# on each machine') machines=(host1 host2 host3) ;;
      '# on host3') machines=(host3) ;;
      *) fail "this block names no machine: $(cat "$block")" ;;
    esac
    for machine in "${machines[@]}"; do
      sed "1d; s/^/$machine\$ /" "$block"
      on "$machine" "$(cat "$block")" 2>&1 | tee -a output || fail "the commands above failed on $machine"
    done
  done
}

# printed TIMES PATTERN
printed() { [ "$(grep -cP "$2" output)" -eq "$1" ] || fail "the commands did not print '$2' $1 times"; }

[ "$(wc -w < "$page")" -le 900 ] || fail "the page has $(wc -w < "$page") words, and may have 900"
cd "$work"
for name in workstation host1 host2 host3; do start_machine "$name"; done
cp "$packages"/logbroker_*_"$(dpkg --print-architecture)".deb workstation/home
type_the_page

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
