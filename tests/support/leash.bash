#!/usr/bin/env bash
# leash.bash PID MARK: ends what a test run started, however the run itself ends; kill -9 leaves it no time to clean up.
#
# Waits until process PID has ended. Then it kills every process that has LOGBROKER_TEST_LEASH=MARK in its environment, which children
# inherit: those too that left their parent, such as the nodes of `logbroker dev`. Where `dotnet test` runs PID, the end of any `dotnet`
# above it ends PID as well. tests/support/Leash.cs starts this for each test project; a script sources it and calls `hold_on_leash`.

# Succeeds for a process that runs; sets parent and started. Starts no process: it is asked twice a second.
leash_look() {
  local line fields
  { read -r line < "/proc/$1/stat"; } 2> /dev/null || return 1
  # The name can have spaces; behind its last parenthesis there are only words.
  read -r -a fields <<< "${line##*) }"
  parent=${fields[1]}
  started=${fields[19]}
  [ "${fields[0]}" != Z ]
}

leash_is_same() {
  local parent started
  leash_look "$1" && [ "$started" = "$2" ]
}

leash_wait() {
  local pid=$1 parent started own_start above=() at name tick
  leash_look "$pid" || return 0
  own_start=$started
  at=$parent
  while leash_look "$at" && read -r name < "/proc/$at/comm" && [ "$name" = dotnet ]; do
    above+=("$at" "$started")
    at=$parent
  done
  exec {tick}<> <(:)
  while leash_is_same "$pid" "$own_start"; do
    for ((at = 0; at < ${#above[@]}; at += 2)); do
      leash_is_same "${above[at]}" "${above[at + 1]}" || kill -KILL "$pid"
    done
    read -r -t 0.5 -u "$tick"
  done
}

leash_kill() {
  local file pid is_left=yes
  while [ -n "$is_left" ]; do
    is_left=
    for file in $(grep -lszxF "LOGBROKER_TEST_LEASH=$1" /proc/[0-9]*/environ); do
      pid=${file//[!0-9]/}
      # What a build leaves running serves other builds too.
      ! grep -qszE 'VBCSCompiler|/nodemode:' "/proc/$pid/cmdline" || continue
      kill -KILL "$pid" && is_left=yes
    done
    # What was killed takes a moment to go, and may just have started another.
    [ -z "$is_left" ] || sleep 0.1
  done
}

# For scripts: what is started from here on ends with this script.
hold_on_leash() {
  if [ ! -d /proc/self ] || [ -n "${LOGBROKER_TEST_LEASH:-}" ] || ! command -v setsid > /dev/null; then
    return 0
  fi
  local mark=$$-$RANDOM$RANDOM$RANDOM
  (setsid bash "${BASH_SOURCE[0]}" "$$" "$mark" &)
  export LOGBROKER_TEST_LEASH=$mark
}

if [ "${BASH_SOURCE[0]}" = "$0" ]; then
  exec < /dev/null > /dev/null 2>&1
  trap '' INT TERM HUP QUIT
  leash_wait "$1"
  leash_kill "$2"
fi
