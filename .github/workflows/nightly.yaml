# Runs the suites of `make test-all` that Validate leaves out, and the fuzz targets.
name: Nightly
on:
  schedule:
    - cron: 17 2 * * *
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test:
    name: ${{ matrix.options }}
    if: ${{ !github.event.repository.private }} # the runners of a private copy are too small, and cost money
    strategy:
      fail-fast: false
      matrix:
        include:
          - options: --suite=flux-network,flux-policies,flux-observability
            cache: without-sdks
          - options: --suite=flux-live
            cache: without-sdks
          - options: --suite=traffic
            cache: without-sdks
          - options: --suite=cloud-clients
            cache: all-clouds
          - options: --suite=real-servers
            cache: all-clouds
          - options: --suite=slow --shard=1/3
            cache: all-clouds
          - options: --suite=slow --shard=2/3
            cache: all-clouds
          - options: --suite=slow --shard=3/3
            cache: all-clouds
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: xtask/scripts/make-room.sh
      - if: contains(matrix.options, 'traffic')
        run: sudo apt-get install --yes --update ncat tini
      - if: contains(matrix.options, 'real-servers')
        run: sudo apt-get install --yes --update --no-install-recommends ceph-mon ceph-osd nsd radosgw unbound
      - uses: ./.github/actions/setup
        with:
          cache: ${{ matrix.cache }}
      - run: sudo --preserve-env env "PATH=$PATH" .ci/run "$OPTIONS" # the tests start their own Docker engine
        env:
          OPTIONS: ${{ matrix.options }}
      - if: always() # the cache is saved without root
        run: sudo chown -R "$USER" "$HOME"

  fuzz:
    if: ${{ !github.event.repository.private }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: make fuzz
      - if: failure()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: fuzz-findings
          path: .build/fuzz
          include-hidden-files: true
