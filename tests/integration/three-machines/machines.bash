# Sourced by scripts that type docs/operations/three-machines.md, after they set `packages` to a directory with the Debian package.
# A machine is a network namespace with the page's firewall, and a mount namespace with private overlays of the system's directories, so
# nothing is installed outside. stand-ins/ replaces the programs that need real machines.
# shellcheck shell=bash
: "${packages:?}"
if [ "$(id -u)" -ne 0 ]; then
  echo "SKIP: installing a package and running it as its own user needs root"
  exit 0
fi
# shellcheck source=tests/integration/security/hosts.bash
source "$(dirname "${BASH_SOURCE[0]}")/../security/hosts.bash"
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

# enter MACHINE PROGRAM ARGUMENT...: replaces this shell by the program. Nothing of the checkout's build is on the PATH.
enter() {
  exec nsenter --target "${machine_pids[$1]}" --mount --net env -i --chdir="$work/$1/home" \
    PATH="$root/tests/integration/three-machines/stand-ins:/usr/sbin:/usr/bin" HOME="$work/$1/home" N="${1#host}" MACHINES="$work" \
    MACHINE="$1" LOGBROKER_TIMEOUT=30s LOGBROKER_TEST_LEASH="${LOGBROKER_TEST_LEASH:-}" "${@:2}"
}

# on MACHINE COMMANDS
on() { (enter "$1" bash -euo pipefail -c "$2" < /dev/null); }

ports_in() { grep -oE '[0-9]{4,5}' <<< "$1" | paste -sd ,; }

# Drops every connection to the machine that the page does not open. The workstation is the only client.
start_firewall() {
  local rule
  rule=$(grep '^- Open .* between the machines, and .* to clients' "$page") || fail "the page does not say which ports to open"
  rule=${rule%% to clients*}
  ip netns exec "$1" nft -f - << END
table inet firewall {
  chain input {
    type filter hook input priority filter; policy drop;
    iif lo accept
    ct state established,related accept
    ip saddr 10.18.0.1-10.18.0.3 tcp dport { $(ports_in "${rule% between the machines*}") } accept
    ip saddr 10.18.0.100 tcp dport { $(ports_in "${rule#* between the machines}") } accept
  }
}
END
}

start_machines() {
  local name
  start_machine workstation
  cp "$packages"/logbroker_*_"$(dpkg --print-architecture)".deb "$work/workstation/home"
  for name in host1 host2 host3; do
    start_machine "$name"
    start_firewall "$name"
  done
}

end_others() {
  local file
  for file in "$work"/host?.pid; do
    [ ! -e "$file" ] || kill -KILL "$(< "$file")" 2> /dev/null || true
  done
}

# type_the_page HEADINGS: types the blocks of the sections whose heading matches the pattern. The first line of each block names its
# machine. What they print is added to the file "output".
type_the_page() {
  local blocks block machine machines
  blocks=$(mktemp -d "$work/blocks.XXXX")
  awk -v headings="^## ($1)\$" -v into="$blocks" '
    /^```/ { on = !on; blocks += on; next }
    !on && /^## / { isWanted = $0 ~ headings }
    on && isWanted { print > sprintf("%s/%02d", into, blocks) }' "$page"
  for block in "$blocks"/*; do
    case $(head -n 1 "$block") in
      '# on the workstation') machines=(workstation) ;;
      '# on each machine') machines=(host1 host2 host3) ;;
      '# on host3') machines=(host3) ;;
      *) fail "this block names no machine: $(cat "$block")" ;;
    esac
    for machine in "${machines[@]}"; do
      sed "1d; s/^/$machine\$ /" "$block"
      on "$machine" "$(cat "$block")" 2>&1 | tee -a "$work/output" || fail "the commands above failed on $machine"
    done
  done
}
