# Sourced by scripts that need a program from Debian, after they set `tools` to the directory for it.
# shellcheck shell=bash
: "${tools:?}"

# Unpacks a Debian package and the dependencies that the system lacks. Nothing is installed.
fetch_debian() {
  [ ! -d "$tools/$1" ] || return 0
  local work archive
  mkdir -p "$tools"
  work=$(mktemp -d "$tools/download.XXXXXX")
  (cd "$work" && { download "$1" || { apt-get -qq update && download "$1"; }; })
  for archive in "$work"/*.deb; do
    dpkg-deb --extract "$archive" "$work/files"
  done
  mv "$work/files" "$tools/$1"
  rm -r "$work"
}

download() {
  apt-get --simulate install --no-install-recommends "$1" | awk -v name="$1" '$1 == "Inst" && $2 != name { print $2 }' \
    | xargs apt-get -qq download "$1"
}
