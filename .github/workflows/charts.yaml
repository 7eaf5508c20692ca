# Renders every Helm release of every cluster from its published chart. The tests only have the charts that Go modules contain.
name: Charts
on:
  pull_request:
    paths: [flux/**, versions.yaml]
  schedule:
    - cron: 43 3 * * 1 # a publisher can remove a version
  workflow_dispatch:
permissions:
  contents: read
jobs:
  render:
    if: ${{ !github.event.repository.private }} # the runners of a private copy are too small, and cost money
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: cargo xtask flux --render
