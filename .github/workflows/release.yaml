# Publishes the provider and the Flux plugin for a tag: docs/develop/publishing.md. It uses no cache, which other runs could have changed.
name: Release
on:
  push:
    tags: [v*]
  workflow_dispatch: # a dry run, which builds for every platform and publishes nothing
permissions:
  contents: read
jobs:
  tests:
    if: github.event_name == 'push'
    runs-on: ubuntu-24.04
    timeout-minutes: 240 # Validate can still be running for an earlier commit
    permissions:
      actions: read
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: scripts/github.sh await-tests "$(git rev-parse HEAD)" "$GITHUB_REF_NAME"
        env:
          GH_TOKEN: ${{ github.token }}

  build:
    strategy:
      fail-fast: false
      matrix:
        include: # musl makes the programs static, so that they also run in Alpine images such as Terraform's
          - { runner: ubuntu-24.04, target: x86_64-unknown-linux-musl }
          - { runner: ubuntu-24.04-arm, target: aarch64-unknown-linux-musl }
          - { runner: macos-15-intel, target: x86_64-apple-darwin }
          - { runner: macos-15-intel, target: aarch64-apple-darwin } # the build needs 12 GB, and the Arm runner has 7
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    env:
      RUST_TARGET: ${{ matrix.target }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - if: github.event.repository.private
        run: xtask/scripts/require-public.sh
      - if: runner.os == 'Linux'
        run: sudo apt-get update && sudo apt-get install --yes musl-tools
      - run: cargo xtask release build --target "$RUST_TARGET"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: programs-${{ matrix.target }}
          path: .build/programs
          include-hidden-files: true

  # xtask, build scripts and Trivy run here, without the signing key.
  package:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: aquasecurity/setup-trivy@81e514348e19b6112ce2a7e3ecbafe19c1e1f567 # v0.3.1
        with:
          version: v0.72.0
      - run: make sbom licenses
      - run: cargo build --locked --package xtask && mkdir .build/packaging && cp target/debug/xtask .build/sbom.cdx.json .build/packaging
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: programs-*
          merge-multiple: true
          path: .build/programs
      - run: scripts/github.sh previous-catalog .build/previous.yaml
        if: github.event_name == 'push' # the catalog may already have the version of a dry run
        env:
          GH_TOKEN: ${{ github.token }}
      - run: .build/packaging/xtask release package ${TAG:+--tag "$TAG"} ${PREVIOUS:+--previous "$PREVIOUS"}
        env:
          TAG: ${{ github.event_name == 'push' && github.ref_name || '' }}
          PREVIOUS: ${{ hashFiles('.build/previous.yaml') && '.build/previous.yaml' || '' }}
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: packaging
          path: .build/packaging
          include-hidden-files: true
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: unsigned
          path: .build/release
          include-hidden-files: true

  install:
    needs: package
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm, macos-15-intel, macos-15]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: unsigned
          path: .build/release
      - run: xtask/scripts/try-release.sh

  guide:
    needs: package
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: unsigned
          path: .build/release
      - run: xtask/scripts/make-room.sh
      - run: sudo apt-get update && sudo apt-get install --yes slirp4netns
      - run: sudo --preserve-env env "PATH=$PATH" make test-guide RELEASE=.build/release
      - if: always()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: guide
          path: .build/guide
          include-hidden-files: true

  # Only this job gets the signing key, and it runs nothing that was compiled for the release.
  sign:
    needs: [tests, install, guide]
    if: github.event_name == 'push'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    environment: release
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: unsigned
          path: .build/release
      - run: gpg --batch --import <<<"$GPG_PRIVATE_KEY"
        env:
          GPG_PRIVATE_KEY: ${{ secrets.GPG_PRIVATE_KEY }}
      - run: scripts/sign-release.sh
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: signed
          path: .build/release
          include-hidden-files: true

  publish:
    needs: sign
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    environment: release
    permissions:
      contents: read
      id-token: write # for cosign
      packages: write
    env:
      TAG: ${{ github.ref_name }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: signed
          path: .build/release
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: packaging
          path: .build/packaging
      - run: chmod +x .build/packaging/xtask && cp .build/packaging/sbom.cdx.json .build
      - uses: sigstore/cosign-installer@6f9f17788090df1f26f669e9d70d6ae9567deba6 # v4.1.2
        with:
          cosign-release: v3.1.2
      - run: cosign login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
        env:
          TOKEN: ${{ github.token }}
      - run: .build/packaging/xtask release artifact --tag "$TAG" --push "ghcr.io/${GITHUB_REPOSITORY,,}"
      - run: .build/packaging/xtask release publish --tag "$TAG"
        env:
          GH_TOKEN: ${{ secrets.RELEASE_TOKEN }}
