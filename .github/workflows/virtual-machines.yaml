# Runs the provider against Talos' official images in QEMU: docs/develop/testing.md
name: Virtual machines
on:
  schedule:
    - cron: 17 4 * * 2
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test-vms:
    if: ${{ !github.event.repository.private }} # the runners of a private copy are too small, and cost money
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: sudo apt-get update && sudo apt-get install --yes dnsmasq-base nftables ovmf qemu-system-x86 qemu-utils slirp4netns
      - run: xtask/scripts/download-talos.sh "$RUNNER_TEMP/talos" >>"$GITHUB_PATH"
      - run: sudo --preserve-env env "PATH=$PATH" make test-vms
        env:
          INFERADB_TEST_TALOS_DISK: ${{ runner.temp }}/talos/disk.raw
      - if: failure()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: consoles
          path: .build/consoles
          include-hidden-files: true
      - if: always() # the cache is saved without root
        run: sudo chown -R "$USER" "$HOME"
