#!/usr/bin/env bash
# Drives the web console in headless Chromium. As root on Debian it installs Chromium when it is missing.
#
#   tests/integration/LogBroker.WebConsole.Tests/run.sh [ARGUMENTS OF XUNIT]
#
# NO_BUILD=1 uses the Release build that is there. LOGBROKER_SCREENSHOTS=DIR also saves every view at three sizes, in light and dark.
set -euo pipefail
cd "$(dirname "$0")"

if ! command -v chromium-headless-shell > /dev/null; then
    if [ "$(id -u)" -eq 0 ] && command -v apt-get > /dev/null; then
        apt-get update -qq
        apt-get -o DPkg::Lock::Timeout=300 install -y -qq --no-install-recommends \
            chromium-headless-shell fonts-dejavu-core fonts-inter > /dev/null
    elif ! command -v chromium > /dev/null; then
        echo "neither chromium-headless-shell nor chromium is on PATH: install one, or run this as root on Debian" >&2
        exit 1
    fi
fi

[ -n "${NO_BUILD:-}" ] || dotnet build -c Release -v:q
LOGBROKER_TEST_EFFORT=2 exec bin/Release/net10.0/LogBroker.WebConsole.Tests "$@"
