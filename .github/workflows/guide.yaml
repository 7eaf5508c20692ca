# Follows "Run it on Docker" with the official images: docs/develop/testing.md
name: Guide
on:
  push:
    branches: ["**"]
permissions:
  contents: read
concurrency:
  group: guide-${{ github.ref }}
  cancel-in-progress: ${{ github.ref != 'refs/heads/main' }}
jobs:
  guide:
    if: ${{ !github.event.repository.private }} # the cluster reads this commit without credentials
    strategy:
      fail-fast: false
      matrix:
        components: ["", "monitoring,canaries"]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: xtask/scripts/make-room.sh
      - uses: ./.github/actions/setup
      - run: sudo apt-get update && sudo apt-get install --yes slirp4netns
      - run: sudo --preserve-env env "PATH=$PATH" make test-guide
        env:
          COMPONENTS: ${{ matrix.components }}
      - if: always() # the cache is saved without root
        run: sudo chown -R "$USER" "$HOME"
      - if: always()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: guide-${{ strategy.job-index }}
          path: .build/guide
          include-hidden-files: true
