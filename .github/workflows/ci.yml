name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

env:
  NuGetAudit: 'true'

jobs:
  first-tier:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: dotnet test tests/FirstTier.slnf

  checks:
    uses: ./.github/workflows/checks.yml
