# container.bash ROOT UID:GID DIRECTORY [SOURCE PATH]... -- [NAME=VALUE]... COMMAND...
# Becomes COMMAND as a container engine would start it: process 1, without privileges, in a read-only ROOT. It is called in new namespaces
# for mounts and processes. The first line on stderr is the id of the process outside.
# shellcheck shell=bash
set -euo pipefail
root=$1 user=$2 directory=$3
shift 3
read -r outside _ < /proc/self/stat
echo "$outside" >&2

bind() {
  if [ -d "$1" ]; then mkdir -p "$root$2"; else mkdir -p "$root${2%/*}" && touch "$root$2"; fi
  mount --bind "$1" "$root$2"
}

mount --bind "$root" "$root"
mkdir -p "$root/proc"
mount -t proc proc "$root/proc"
for device in /dev/null /dev/urandom; do bind "$device" "$device"; done
while [ "$1" != -- ]; do
  bind "$1" "$2"
  shift 2
done
shift
mount -o remount,bind,ro "$root"

# Brokers on a rather full disk are healthy too.
variables=("LOGBROKER_TEST_LEASH=${LOGBROKER_TEST_LEASH:-}" LOGBROKER__Storage__DiskLowWatermark=1%)
while [[ $1 == *=* ]]; do
  variables+=("$1")
  shift
done
exec setpriv --no-new-privs --bounding-set -all,+sys_chroot,+setuid,+setgid,+dac_read_search env -i "${variables[@]}" \
  "$(command -v unshare)" --root "$root" --wd "$directory" --setuid "${user%:*}" --setgid "${user#*:}" "$@"
