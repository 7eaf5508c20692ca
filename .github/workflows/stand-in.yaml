# Publishes the stand-in that `bootstrap dev` offers: acceptance-tests/simulators/stand-in/README.md
name: Stand-in
on:
  push:
    branches: [main]
    paths: [acceptance-tests/simulators/stand-in/**, acceptance-tests/tools/server/**, Cargo.lock] # GitHub ignores this for tags
    tags: [v*]
  workflow_dispatch:
permissions:
  contents: read
concurrency: stand-in-${{ github.ref }} # or an older build could be pushed last
jobs:
  build:
    if: ${{ !github.event.repository.private }}
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: xtask/scripts/image.sh build acceptance-tests/simulators/stand-in
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: ${{ matrix.runner }}
          path: .build/images/stand-in
          include-hidden-files: true

  publish:
    needs: build
    if: github.event_name == 'push' || github.ref == 'refs/heads/main'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          merge-multiple: true
          path: .build/images/stand-in
      - run: printenv TOKEN | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
        env:
          TOKEN: ${{ github.token }}
      - run: xtask/scripts/image.sh push acceptance-tests/simulators/stand-in "ghcr.io/${GITHUB_REPOSITORY,,}/stand-in/"{engine,control,dashboard}:"$GITHUB_REF_NAME"
