# Runs .ci/run for the other workflows.
name: Checks

on:
  workflow_call:
    inputs:
      full:
        description: Run every step
        type: boolean
        default: false

permissions:
  contents: read

env:
  NuGetAudit: 'true'

jobs:
  run:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ inputs.full && 300 || 90 }}
    # The checks need root on Debian, loop devices and network namespaces. They write to a volume, as a broker would, not to an overlay.
    container:
      image: debian:12
      options: --privileged --init
      volumes:
        - /dev:/dev
        - scratch:/tmp
    steps:
      - name: Install what the checkout, .NET and micromamba need
        run: |
          apt-get -qq update
          apt-get -qq install -y --no-install-recommends build-essential ca-certificates curl git libicu72 python3 unzip zlib1g-dev
          git config --system --add safe.directory '*'
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the upgrade tests build released commits
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v5
        with:
          node-version: 22 # Debian's is too old for the schema registry's test clients
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run ${{ inputs.full && '--full' || '' }}
      - uses: actions/upload-artifact@v5
        if: failure()
        with:
          name: test-results
          path: artifacts/test-results
