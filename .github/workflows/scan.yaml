# Looks for known vulnerabilities and for images without arm64 every day, and lists the dependencies of the programs.
# Also checks the repository's settings.
name: Scan
on:
  schedule:
    - cron: 23 4 * * *
  workflow_dispatch:
permissions:
  contents: read
jobs:
  scan:
    if: ${{ !github.event.repository.private }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - uses: aquasecurity/setup-trivy@81e514348e19b6112ce2a7e3ecbafe19c1e1f567 # v0.3.1
        with:
          version: v0.72.0
      - run: make sbom
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: sbom
          path: .build/sbom.cdx.json
          include-hidden-files: true
      - run: make scan
      - run: make images
        if: ${{ !cancelled() }}
      - run: cargo xtask tools cargo-deny && .build/bin/cargo-deny --locked check advisories
        if: ${{ !cancelled() }}

  settings:
    if: ${{ !github.event.repository.private }}
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions:
      actions: read # for the environments
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: scripts/github.sh check-settings
        env:
          GH_TOKEN: ${{ github.token }}
