# Opens the pull request for the releases that Flux has pushed: docs/guides/release.md
name: Image updates
on:
  push:
    branches: [image-updates]
permissions:
  contents: read
jobs:
  propose:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: scripts/github.sh propose-images
        env:
          GH_TOKEN: ${{ secrets.PULL_REQUEST_TOKEN }} # pull requests from the workflow's own token would not start Validate
