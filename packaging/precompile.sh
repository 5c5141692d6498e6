#!/usr/bin/env bash
# Replaces assemblies in a program's output by precompiled ones; Precompile.targets calls it.
#   precompile.sh compile|reuse OUTPUT LIST COMPILER [OPTION...]
# LIST is a file that names the assemblies. All clones share the user's cache, so each assembly is compiled once. `reuse` compiles nothing.
set -euo pipefail
# shellcheck source=packaging/cache.bash
source "$(dirname "$0")/cache.bash"
mode=$1 output=$2 list=$3
shift 3
compiler=("$@")
cache=$(cache_directory precompiled)

# The directory of an assembly in the cache is named by the hash of its bytes and of the compiler's command, which has the SDK's version.
directory_of() { echo "$cache/$({ echo "${compiler[*]}" && cat "$1"; } | sha256sum | cut -c 1-32)"; }

compile() (
  directory=$(directory_of "$1")
  mkdir -p "$directory/unfinished"
  exec 9> "$directory/lock"
  flock 9
  if [ ! -f "$directory/${1##*/}" ]; then
    "${compiler[@]}" "$1" -o "$directory/unfinished/${1##*/}" -r "$output/*.dll"
    mv "$directory/unfinished/${1##*/}" "$directory/"
  fi
)

compile_every_second() {
  local at
  for ((at = $1; at < ${#assemblies[@]}; at += 2)); do
    compile "${assemblies[at]}"
  done
}

mapfile -t assemblies < "$list"
if [ "$mode" = compile ]; then
  # Two at a time: the compiler uses all cores only in the middle of its work.
  compile_every_second 0 &
  compile_every_second 1
  wait $!
fi

# Only now, because the compiler reads the output. With a rename, a failed copy damages nothing, and a running program keeps its files.
for assembly in "${assemblies[@]}"; do
  directory=$(directory_of "$assembly")
  if [ -f "$directory/${assembly##*/}" ]; then
    cp -p "$directory/${assembly##*/}" "$output/precompiled.tmp"
    mv -f "$output/precompiled.tmp" "$output/${assembly##*/}"
    touch "$directory"
  fi
done

# What no build has used for a week goes. The other program's build may remove the same directories.
find "$cache" -mindepth 1 -maxdepth 1 -mtime +7 -exec rm -rf {} + 2> /dev/null || true
