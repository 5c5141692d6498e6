#!/usr/bin/env bash
# Makes what people install. Nothing is published.
set -euo pipefail

usage() {
  cat << 'END'
usage: packaging/build.sh [--out DIR] [--version VERSION] [--quick] [WHAT...]

WHAT, by default all of these:
  nuget            the NuGet packages and their symbols; logbrokerd and logbroker are .NET tools
  linux-x64        an archive with logbrokerd, logbroker and .NET
  linux-arm64      the same for 64-bit Arm
  linux-musl-x64   the same for Alpine
  deb-amd64        a Debian package; makes linux-x64 too
  deb-arm64        the same for 64-bit Arm; makes linux-arm64 too
  win-x64          an archive for development on Windows

WHAT, only if it is named:
  programs         a directory with the programs of this machine's archive, for benchmarks

  --out DIR          where they go; default: artifacts/packages
  --version VERSION  such as 1.2.3 or 1.2.3-rc.1; default: that of Directory.Build.props
  --quick            compress less: for files that are only tried
END
}

refuse() {
  echo "build.sh: $1" >&2
  exit 2
}

root=$(cd "$(dirname "$0")/.." && pwd)
all=(nuget linux-x64 linux-arm64 linux-musl-x64 deb-amd64 deb-arm64 win-x64)
out=$root/artifacts/packages
version=$(sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' "$root/Directory.Build.props")
wanted=()
compression=6

while [ $# -gt 0 ]; do
  case $1 in
    -h | --help) usage && exit ;;
    --quick) compression=1 ;;
    --out | --version)
      [ -n "${2:-}" ] || refuse "$1 needs a value; see --help"
      if [ "$1" = --out ]; then out=$2; else version=$2; fi
      shift
      ;;
    *)
      [[ " ${all[*]} programs " == *" $1 "* ]] || refuse "cannot make '$1'; choose from: ${all[*]} programs"
      wanted+=("$1")
      ;;
  esac
  shift
done
[ ${#wanted[@]} -gt 0 ] || wanted=("${all[@]}")

wants() { [[ " ${wanted[*]} " == *" $1"* ]]; }

[[ $version =~ ^[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.]+)?$ ]] || refuse "--version: '$version' is not like 1.2.3 or 1.2.3-rc.1"
command -v dotnet > /dev/null || refuse "dotnet is not on the PATH: install the .NET 10 SDK"
! wants deb- || command -v dpkg-deb > /dev/null || refuse "a Debian package needs dpkg-deb: install dpkg, or name only what else to make"

mkdir -p "$out"
out=$(cd "$out" && pwd)
# Build output of its own: bin and obj of the checkout stay as they are. Kept, it makes the next run short.
build=${LOGBROKER_BUILD_DIR:-$root/artifacts/packaging}
mkdir -p "$build"
stage=$(mktemp -d "$build/stage.XXXXXX")
trap 'rm -rf "$stage"' EXIT
umask 022
cd "$root"
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2> /dev/null || date +%s)}
export SOURCE_DATE_EPOCH

# Symbols hold the sources, and no path of this machine. Analyzers are for `dotnet build`.
run_dotnet() {
  dotnet "$@" -c Release -v:quiet --nologo --artifacts-path "$build" -p:Version="$version" -p:RunAnalyzers=false \
    -p:ContinuousIntegrationBuild=true -p:EmbedAllSources=true >&2
}

# Only whole files get their name in the output.
deliver() {
  local file
  for file in "$@"; do
    mv -f "$file" "$out/"
    echo "$out/${file##*/}"
  done
}

make_nuget() {
  local projects
  projects=$(grep -l '<IsPackable>true' {broker,client,protos}/*/*.csproj | sed 's/.*/"&"/' | paste -sd, -)
  echo "{ \"solution\": { \"path\": \"$root/LogBroker.sln\", \"projects\": [$projects] } }" > "$stage/packages.slnf"
  # Without the property, a project that the solution does not list would be built as Debug.
  run_dotnet pack "$stage/packages.slnf" -o "$stage/nuget" -p:ShouldUnsetParentConfigurationAndPlatform=false
  deliver "$stage"/nuget/*
}

# What the command line says about itself, in $stage/share. It runs here, whatever platform the archive is for.
make_manuals() {
  local share=$stage/share cli=(dotnet "$build/bin/LogBroker.Cli/release/logbroker.dll")
  wants nuget || run_dotnet build client/LogBroker.Cli
  mkdir -p "$share"/{man/man1,bash-completion/completions,zsh/vendor-completions,fish/vendor_completions.d,powershell}
  "${cli[@]}" man > "$share/man/man1/logbroker.1"
  "${cli[@]}" completion bash > "$share/bash-completion/completions/logbroker"
  "${cli[@]}" completion zsh > "$share/zsh/vendor-completions/_logbroker"
  "${cli[@]}" completion fish > "$share/fish/vendor_completions.d/logbroker.fish"
  "${cli[@]}" completion powershell > "$share/powershell/logbroker.ps1"
}

# publish_programs RID DIRECTORY [OPTION...]
publish_programs() {
  local project
  mkdir -p "$2"
  # One runtime for both. Of a library that both bring, the server's copy stays.
  for project in broker/LogBroker.Server client/LogBroker.Cli; do
    run_dotnet publish "$project" -r "$1" --self-contained -o "$stage/published" "${@:3}"
    tar -C "$stage/published" -c . | tar -C "$2" -x --skip-old-files
    rm -r "$stage/published"
  done
}

# publish_precompiled RID DIRECTORY
publish_precompiled() { publish_programs "$1" "$2" -p:PublishReadyToRun=true; }

make_programs() {
  local platform
  platform=$(dotnet msbuild broker/LogBroker.Server -getProperty:NETCoreSdkPortableRuntimeIdentifier)
  publish_precompiled "$platform" "$stage/programs"
  rm -rf "$out/programs"
  deliver "$stage/programs"
}

# deliver_archive RID
deliver_archive() {
  local archive=$stage/logbroker-$version-$1.tar.gz
  tar -C "$stage/$1" --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" -c logbroker \
    | gzip -n "-$compression" > "$archive"
  deliver "$archive"
}

# make_archive RID; leaves its contents in $stage/RID/logbroker.
make_archive() {
  local tree=$stage/$1/logbroker
  [ -d "$stage/share" ] || make_manuals
  publish_precompiled "$1" "$tree/lib"
  ln -s lib/logbrokerd lib/logbroker "$tree"
  cp -r LICENSE packaging/NOTICES.txt packaging/archive/README.txt packaging/{systemd,monitoring} "$stage/share" "$tree"
  find "$tree" -type d -exec chmod 755 {} + -o -type f -exec chmod 644 {} +
  chmod 755 "$tree"/lib/{logbrokerd,logbroker,createdump}
  deliver_archive "$1"
}

make_windows_archive() {
  publish_programs win-x64 "$stage/win-x64/logbroker"
  cp LICENSE packaging/NOTICES.txt "$stage/win-x64/logbroker"
  deliver_archive win-x64
}

# make_deb RID ARCHITECTURE
make_deb() {
  # For dpkg a tilde sorts a pre-release before its release. The file's name has none, because GitHub would rename the file.
  local number=${version/-/\~} file=$stage/logbroker_${version}_$2.deb
  packaging/debian/build.sh "$stage/$1/logbroker" "$number" "$2" "$compression" "$file"
  deliver "$file"
}

if wants nuget; then make_nuget; fi
if wants linux-x64 || wants deb-amd64; then make_archive linux-x64; fi
if wants deb-amd64; then make_deb linux-x64 amd64; fi
if wants linux-arm64 || wants deb-arm64; then make_archive linux-arm64; fi
if wants deb-arm64; then make_deb linux-arm64 arm64; fi
if wants linux-musl-x64; then make_archive linux-musl-x64; fi
if wants win-x64; then make_windows_archive; fi
if wants programs; then make_programs; fi
