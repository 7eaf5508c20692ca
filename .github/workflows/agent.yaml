# Publishes the image of the database's agent. Each commit on main can be somebody's release: docs/deploy/images.md
name: Agent
on:
  push:
    branches: [main]
    tags: [v*]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  build:
    if: ${{ !github.event.repository.private }}
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: xtask/scripts/image.sh build flux/plugins/agent
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: ${{ matrix.runner }}
          path: .build/images/agent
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
          path: .build/images/agent
      - run: printenv TOKEN | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
        env:
          TOKEN: ${{ github.token }}
      - run: xtask/scripts/image.sh push flux/plugins/agent "ghcr.io/${GITHUB_REPOSITORY,,}/fdb-agent:"{"$GITHUB_SHA","${GITHUB_REF_NAME#v}"}
