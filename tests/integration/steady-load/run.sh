#!/usr/bin/env bash
# run.sh PACKAGES: sets up three-machines.md with the Debian package in the directory PACKAGES, keeps it under a steady load, and compares
# what the cluster says about itself with what this script knows. A wrong value does not end the run, so that one run shows them all.
set -euo pipefail
packages=$(realpath "${1:?usage: run.sh DIRECTORY-OF-PACKAGES}")
here=$(cd "$(dirname "$0")" && pwd)

# The machines' network has no way out, so this comes first. The package is unpacked, because installing it would start a Prometheus.
tools=$(realpath -m "$here/../../../artifacts/tools/debian")
# shellcheck source=tests/support/debian.bash
source "$here/../../support/debian.bash"
[ "$(id -u)" -ne 0 ] || fetch_debian prometheus

# shellcheck source=tests/integration/three-machines/machines.bash
source "$here/../three-machines/machines.bash"
# shellcheck source=tests/integration/steady-load/prometheus.bash
source "$here/prometheus.bash"
# shellcheck source=tests/integration/steady-load/load.bash
source "$here/load.bash"
# shellcheck source=tests/integration/steady-load/firewall.bash
source "$here/firewall.bash"
# shellcheck source=tests/integration/steady-load/healthy.bash
source "$here/healthy.bash"
# shellcheck source=tests/integration/steady-load/gauges.bash
source "$here/gauges.bash"
# shellcheck source=tests/integration/steady-load/restart.bash
source "$here/restart.bash"

# The packaged command line, as the administrator.
logbroker() { (enter workstation logbroker "$@"); }

# Reports a wrong result, and continues.
wrong() { echo "FAIL: $*" | tee -a "$work/wrong"; }

# check WHAT FUNCTION
check() {
  local before
  before=$(wc -l < "$work/wrong")
  "$2"
  [ "$(wc -l < "$work/wrong")" -gt "$before" ] || pass "$1 (at $SECONDS s)"
}

# Each node has a volume of its own in memory, so that other users of this machine's disk change neither its free space nor its alerts.
# The archive is a directory that all share. Periodic work runs more often than by default, to happen many times in this run.
# The other settings save CPU time, because the three machines share the cores of one.
prepare_machine() {
  mkdir -p "$work/archive"
  on "$1" "mount -t tmpfs -o size=$volume_bytes,mode=755 volume /var/lib/logbroker
    mkdir -p /srv/archive /etc/systemd/system/logbrokerd.service.d
    mount --bind '$work/archive' /srv/archive
    chmod 777 /srv/archive"
  (enter "$1" tee /etc/systemd/system/logbrokerd.service.d/steady-load.conf) > /dev/null << END
[Service]
Environment=LOGBROKER__Archive__Url=/srv/archive
Environment=LOGBROKER__Archive__UploadInterval=${upload_seconds}s
Environment=LOGBROKER__Storage__RetentionCheckInterval=5s
Environment=LOGBROKER__Storage__CleanerInterval=2s
Environment=LOGBROKER__Storage__CleanerBytesPerSecond=$cleaner_bytes_per_second
Environment=LOGBROKER__Groups__OffsetsPartitions=3
Environment=LOGBROKER__Transactions__Partitions=3
Environment=LOGBROKER__Queues__Partitions=3
Environment=DOTNET_TC_CallCountThreshold=4000
Environment=DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0
END
}

cd "$work"
: > wrong
start_machines
for name in host1 host2 host3; do prepare_machine "$name"; done
type_the_page 'Certificates|The nodes|A first user|Monitoring' > typed.err
start_load
check "the firewall drops what the page does not open, and HTTP and the console work through it" check_firewall
check "while all is well, no alert is pending, health is green, and no leader changes" check_healthy_cluster
check "the gauges show what waits" check_waiting_work
check "the gauges show what the nodes have" check_resources
check "a scrub under load finds no damage, and the gauges show its age" check_scrubbing
check "a rolling restart keeps a current majority, also beside a node that is far behind" check_rolling_restart
check "the clients have worked throughout" stop_load
check "the gauges show a full disk and a lost majority" check_outages
check "every gauge of the alerts and the dashboard was compared" check_all_gauges_compared
[ ! -s wrong ] || fail "$(wc -l < wrong) results were wrong"
