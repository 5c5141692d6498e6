# Sourced by scripts that keep built programs for all clones of this user. Deleting the cache only costs time.
# shellcheck shell=bash

# cache_directory NAME: creates that directory of the cache, and prints its path. The cache is LOGBROKER_CACHE, or ~/.cache/logbroker. Where
# that cannot be written, it is artifacts/cache of this clone.
cache_directory() {
  local directory=${LOGBROKER_CACHE:-${XDG_CACHE_HOME:-${HOME:-/nonexistent}/.cache}/logbroker}/$1
  if ! mkdir -p "$directory" 2> /dev/null || [ ! -w "$directory" ]; then
    directory=$(dirname "${BASH_SOURCE[0]}")/../artifacts/cache/$1
    mkdir -p "$directory"
  fi
  realpath "$directory"
}
