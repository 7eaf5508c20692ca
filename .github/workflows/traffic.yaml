# Runs the scenarios on `bootstrap dev`, with Talos and the published images: docs/develop/testing.md
name: Traffic
on:
  schedule:
    - cron: 37 4 * * *
  workflow_dispatch:
permissions:
  contents: read
jobs:
  traffic:
    if: ${{ !github.event.repository.private }} # the runners of a private copy are too small, and cost money
    strategy:
      fail-fast: false
      matrix:
        scenarios: [releases, outages]
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: xtask/scripts/make-room.sh
      - uses: ./.github/actions/setup
      - run: acceptance-tests/tests/live/flux/published.sh "$SCENARIOS"
        env:
          SCENARIOS: ${{ matrix.scenarios }}
      - if: always()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: ${{ matrix.scenarios }}
          path: .build/published
          include-hidden-files: true
