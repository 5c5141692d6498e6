# A tag such as v1.2.3 makes a draft release with the packages, the archives and the image. Nothing is pushed to a registry.
name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

env:
  NuGetAudit: 'true'

jobs:
  checks:
    uses: ./.github/workflows/checks.yml
    with:
      full: true

  release:
    needs: checks
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - name: Build the packages and archives
        run: packaging/build.sh --version "${GITHUB_REF_NAME#v}"
      - name: Build the image
        run: |
          version=${GITHUB_REF_NAME#v}
          docker build -f deploy/Containerfile --build-arg "VERSION=$version" -t "logbroker:$version" .
          docker save --output "artifacts/packages/logbroker-image-$version-amd64.tar" "logbroker:$version"
      - name: Create the draft
        working-directory: artifacts/packages
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          sha256sum -- * > ../SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file ../../CHANGELOG.md ./* ../SHA256SUMS
