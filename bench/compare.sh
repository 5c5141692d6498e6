#!/usr/bin/env bash
# Compares LogBroker with Kafka. Finds or builds what that needs, then runs the command `compare` of bench/LogBroker.Bench.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
kafka_version=4.3.1
tools=${BENCH_TOOLS:-$root/artifacts/tools}

usage() {
  cat << END
Usage: bench/compare.sh [--quick | --full] [OPTION...]

Runs LogBroker and Kafka in turn, and writes an HTML report. Without options it takes about 10 minutes.

  --quick                        three scenarios, one short round: about 3 minutes
  --full                         the published workloads in three rounds: about 40 minutes on two cores
  --cloud-disk                   also runs what depends on the disk on a model of a cloud volume; needs root and 16 GB of memory
  --resume [FILE]                continues a run; without FILE, the newest in artifacts/bench

  --kafka-home DIR               an unpacked Kafka, 4.2 or later (default: \$KAFKA_HOME)
  --download-kafka               without a Kafka, downloads $kafka_version into artifacts/tools and does not ask
  --kgo-bench FILE               the load program with franz-go (default: \$KGO_BENCH, or built if Go is installed)
  --data-dir DIR                 the disk to measure on (default: the temporary directory)
  --cloud-dir DIR                as --cloud-disk, with a model that bench/cloud-disk/cloud-disk.sh has mounted at its defaults
  --out FILE                     the raw results, a .json file; the report is beside it (default: in artifacts/bench)

Clusters that you started. Only topics named logbroker-bench-* are created, and deleted again:
  --logbroker-cluster HOST:PORT  LogBroker's listener for Kafka's clients; separate several with commas
  --kafka-cluster HOST:PORT      Kafka's listener

Parts:
  --list                         explains the workloads and gives their ids
  --workloads ID,...             only these workloads
  --scenarios ID,...             only these scenarios
  --systems NAME,...             only these systems, such as logbroker
  --rounds N                     rounds of each scenario
  --seconds N                    length of the measured part
  --warmup-seconds N             length of the part before it
  --logbroker-server FILE        another build of logbrokerd
  --keep-data                    starts a cold broker for each run, and keeps its data

NO_BUILD=1 uses the programs that are there. BENCH_TOOLS=DIR replaces artifacts/tools.
bench/README.md explains the workloads.
END
}

fail() {
  echo "compare.sh: $1" >&2
  exit 2
}

# Options are checked here as well, so that a typing error does not cost a build.
kafka_home=${KAFKA_HOME:-}
kgo_bench=${KGO_BENCH:-}
data_dir=${TMPDIR:-/tmp}
may_download='' has_clusters='' has_server='' has_cloud_disk='' is_list='' size='' systems=kafka
arguments=()
while [ $# -gt 0 ]; do
  option=$1
  shift
  if [[ $option == --*=* ]]; then
    set -- "${option#*=}" "$@"
    option=${option%%=*}
  fi
  case $option in
    -h | --help) usage; exit ;;
    --list) is_list=1 ;;
    --cloud-disk) has_cloud_disk=1 ;;
    --download-kafka) may_download=1 ;;
    --quick | --full)
      [[ -z $size || $size == "$option" ]] || fail "give either --quick or --full"
      size=$option
      arguments+=("$option")
      ;;
    --resume)
      arguments+=("$option")
      if [[ $# -gt 0 && $1 != -* ]]; then
        arguments+=("$1")
        shift
      fi
      ;;
    --keep-data) arguments+=("$option") ;;
    --kafka-home | --kgo-bench | --data-dir | --out | --logbroker-cluster | --kafka-cluster | --workloads | --scenarios | --systems \
      | --cloud-dir | --rounds | --seconds | --warmup-seconds | --logbroker-server)
      [[ -n ${1:-} && $1 != --* ]] || fail "$option needs a value; --help explains it"
      case $option in
        --kafka-home) kafka_home=$1 ;;
        --kgo-bench) kgo_bench=$1 ;;
        *) arguments+=("$option" "$1") ;;
      esac
      [[ $option != --*-cluster ]] || has_clusters=1
      [ "$option" != --logbroker-server ] || has_server=1
      [ "$option" != --data-dir ] || data_dir=$1
      [ "$option" != --systems ] || systems=${1,,}
      shift
      ;;
    *) fail "there is no option '$option'; --help lists them" ;;
  esac
done

require_java() {
  local java=${JAVA_HOME:+$JAVA_HOME/bin/}java version
  version=$("$java" -version 2>&1) || version=''
  if ! [[ $version =~ version\ \"([0-9]+) ]] || ((BASH_REMATCH[1] < 17)); then
    fail "Kafka needs Java 17 or later: install a JDK (on Debian, apt install default-jdk-headless), or set JAVA_HOME"
  fi
}

# require_plain_path PATH WAY_OUT. Kafka's scripts do not quote paths, and its settings split them at commas.
require_plain_path() {
  local path
  path=$(realpath --canonicalize-missing --no-symlinks -- "$1")
  [[ $path != *[[:space:],\\]* ]] || fail "Kafka cannot use '$path', which has a space, a comma or a backslash; $2"
}

find_kafka() {
  local answer
  require_java
  require_plain_path "$data_dir" "give another --data-dir"
  require_plain_path "${kafka_home:-$tools}" "give a Kafka in another directory as --kafka-home DIR, or download one into \$BENCH_TOOLS"
  [ -z "$kafka_home" ] || return 0
  kafka_home=$tools/kafka-$kafka_version
  [ ! -d "$kafka_home" ] || return 0
  if [[ -z $may_download && -t 0 ]]; then
    read -r -p "Neither --kafka-home nor KAFKA_HOME is set. Download Apache Kafka $kafka_version into $tools? [y/N] " answer || answer=''
    [[ $answer != [yY]* ]] || may_download=1
  fi
  [ -n "$may_download" ] || fail "there is no Kafka: give --kafka-home DIR, set KAFKA_HOME, or add --download-kafka to get $kafka_version"
  "$root/bench/download-kafka.sh" "$kafka_version" "$kafka_home"
}

# Without Go or its modules the comparison goes on with Kafka's own tools, and says so.
build_kgo_bench() {
  if [[ -n ${NO_BUILD:-} && -x $tools/kgo-bench ]]; then
    kgo_bench=$tools/kgo-bench
  elif [ -z "${NO_BUILD:-}" ] && command -v go > /dev/null; then
    echo "Building kgo-bench"
    if (cd "$root/bench/kgo-bench" && go build -o "$tools/kgo-bench" .); then
      kgo_bench=$tools/kgo-bench
    else
      echo "warning: kgo-bench could not be built; it needs Go 1.26 and the modules of bench/kgo-bench/go.mod" >&2
    fi
  fi
}

# The report says that the brokers have their defaults, so no setting of the user's own brokers or clients may reach them.
ignore_settings() {
  local names pattern='^(LOGBROKER_(_|SERVERS|PROFILE|TLS|SASL|USER|PASSWORD|TOKEN|TIMEOUT)|KAFKA_(.*OPTS|DEBUG)$|JMX_PORT$)'
  mapfile -t names < <(compgen -e | grep -iE "$pattern")
  [ ${#names[@]} -eq 0 ] || echo "Ignoring these variables, so that brokers and clients have their defaults: ${names[*]}"
  unset "${names[@]}"
}

# The volume goes when this process has ended, in whatever way.
mount_cloud_disk() {
  local script=$root/bench/cloud-disk/cloud-disk.sh volume
  volume=$(mktemp --dry-run --tmpdir="$data_dir" logbroker-cloud-disk-XXXXXXXX)
  "$script" up "$volume"
  # shellcheck disable=SC2016
  setsid --fork sh -c 'tail --pid="$1" -f /dev/null; "$2" down "$3"' unmount $$ "$script" "$volume" < /dev/null > /dev/null 2>&1
  arguments+=(--cloud-dir "$volume")
}

[[ -z $has_cloud_disk || -z $has_clusters ]] || fail "--cloud-disk is for brokers on this machine; leave it out with running clusters"
[[ -z $has_cloud_disk || $EUID -eq 0 ]] || fail "--cloud-disk mounts a file system; run this as root, or leave the option out"
[ "$(uname)" = Linux ] || fail "the comparison runs on Linux only"
command -v dotnet > /dev/null || fail "LogBroker needs the .NET 10 SDK: install it, and put dotnet on the PATH"
if [ -z "$is_list" ]; then
  [[ -z $kgo_bench || ( -f $kgo_bench && -x $kgo_bench ) ]] || fail "$kgo_bench is no program; give --kgo-bench FILE, or leave it out"
  [[ -z $kafka_home || -f $kafka_home/bin/kafka-server-start.sh ]] \
    || fail "$kafka_home holds no Kafka: there is no bin/kafka-server-start.sh; give an unpacked release as --kafka-home DIR"
  [ -n "$kgo_bench" ] || build_kgo_bench

  # Kafka is needed as a broker, or for its tools.
  if [[ -n $kafka_home || -z $kgo_bench || ( -z $has_clusters && $systems == *kafka* ) ]]; then
    find_kafka
  fi
fi

project=$root/bench/LogBroker.Bench
bench=$project/bin/Release/net10.0/LogBroker.Bench
if [ -z "${NO_BUILD:-}" ]; then
  echo "Building LogBroker"
  dotnet build "$project" -c Release -v:q --nologo --disable-build-servers -clp:NoSummary
  if [ -z "$is_list$has_clusters$has_server" ]; then
    # No server of the build may run beside a measurement.
    UseSharedCompilation=false MSBUILDDISABLENODEREUSE=1 "$root/packaging/build.sh" programs > /dev/null
  fi
fi
[ -x "$bench" ] || fail "$bench is not built; run this without NO_BUILD"
[ -z "$is_list" ] || exec "$bench" list

[ -z "$has_cloud_disk" ] || mount_cloud_disk
ignore_settings
# In other locales Kafka's tools print decimal commas.
export LC_ALL=C.UTF-8
# A .NET process that is killed would leave its diagnostic sockets in the temporary directory.
export DOTNET_EnableDiagnostics_IPC=0 DOTNET_EnableDiagnostics_Debugger=0
exec "$bench" compare "${arguments[@]}" ${kafka_home:+--kafka-home "$kafka_home"} ${kgo_bench:+--kgo-bench "$kgo_bench"}
