#!/usr/bin/env bash
# Mounts a file system on a model of a cloud volume, whose 8 GiB are kept in memory. The defaults are the limits of AWS gp3, with 1 ms
# assumed for each operation.
set -euo pipefail
PATH=$PATH:/usr/sbin

fail() {
  echo "cloud-disk.sh: $1" >&2
  exit 2
}

require_tools() {
  local missing=()
  command -v cc > /dev/null || missing+=(gcc libc6-dev)
  [ -f /usr/include/fuse3/fuse_lowlevel.h ] || missing+=(libfuse3-dev)
  command -v "mkfs.$1" > /dev/null || missing+=(e2fsprogs xfsprogs)
  [ ${#missing[@]} -eq 0 ] || apt-get -qq install -y --no-install-recommends "${missing[@]}" || fail "install ${missing[*]}"
}

# up [FILE_SYSTEM] [LATENCY_US] [IOPS] [MIB_PER_S]
up() {
  local file_system=${1:-ext4} limits=("${2:-1000}" "${3:-3000}" "${4:-125}") device
  [[ $file_system == @(ext4|xfs) ]] || fail "the file system '$file_system' is neither ext4 nor xfs"
  [[ "${limits[*]} " =~ ^([1-9][0-9]*\ ){3}$ ]] || fail "latency, operations and MiB must be whole numbers from 1, not '${limits[*]}'"
  [[ ! -e $directory && ! -e $parts ]] || fail "$directory or $parts exists; name a new directory"
  require_tools "$file_system"
  mkdir "$directory" "$parts"
  trap down EXIT
  mount -t tmpfs -o size=100%,huge=always,mode=700 cloud-disk "$parts"
  cc -O2 -Wall -Werror -o "$parts/device" "$(dirname "$0")/device.c" -lfuse3 -lpthread
  truncate -s 8G "$parts/backing"
  if [ "$file_system" = xfs ]; then
    mkfs.xfs -q "$parts/backing"
  else
    mkfs.ext4 -q -m 0 -O has_journal -E lazy_itable_init=0,lazy_journal_init=0 "$parts/backing"
  fi

  # Outside the terminal's process group, so that Ctrl-C does not take the device from a mounted file system.
  touch "$parts/disk"
  setsid nice -n -15 "$parts/device" "$parts/disk" "$parts/backing" "${limits[@]}" < /dev/null > "$parts/log" 2>&1 &
  device=$!
  until [ -s "$parts/disk" ]; do
    kill -0 "$device" 2> /dev/null || fail "the device did not start: $(cat "$parts/log")"
    sleep 0.1
  done
  losetup --find --show --direct-io=on "$parts/disk" > "$parts/loop"
  mount "$(cat "$parts/loop")" "$directory"
  trap - EXIT
}

# Each layer goes when its last user does.
down() {
  [ -d "$parts" ] || fail "there is no volume at $directory"
  ! mountpoint -q "$directory" || umount --lazy "$directory"
  [ ! -s "$parts/loop" ] || losetup --detach "$(cat "$parts/loop")"
  ! mountpoint -q "$parts/disk" || umount --lazy "$parts/disk"
  ! mountpoint -q "$parts" || umount --lazy "$parts"
  rmdir "$directory" "$parts"
}

[[ ${1:-} == @(up|down) && -n ${2:-} ]] || fail "usage: cloud-disk.sh up DIR [ext4|xfs] [LATENCY_US] [IOPS] [MIB_PER_S], or down DIR"
[ "$(id -u)" -eq 0 ] || fail "mounting the model needs root"
directory=${2%/}
parts=$directory.parts
if [ "$1" = up ]; then up "${@:3}"; else down; fi
