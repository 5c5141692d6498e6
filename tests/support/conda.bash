# Sourced by scripts that need a program from conda-forge, after they set `root`.
# shellcheck shell=bash
: "${root:?}"

# fetch_conda PROGRAM PACKAGE...: provides artifacts/tools/PROGRAM/bin/PROGRAM.
fetch_conda() {
  local prefix=$root/artifacts/tools/$1
  [ ! -x "$prefix/bin/$1" ] || return 0
  if ! command -v micromamba > /dev/null; then
    echo "$1 is missing: install micromamba, which fetches it, or put $1 on the PATH" >&2
    return 1
  fi
  MAMBA_ROOT_PREFIX=$root/artifacts/tools/mamba micromamba create --yes --quiet --prefix "$prefix" \
    --override-channels --channel conda-forge "${@:2}" >&2
}
