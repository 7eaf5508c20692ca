# Runs all tests every night: every kill point, both tools throughout, and the live checks of the GitOps tree.
name: Nightly
on:
  schedule:
    - cron: 17 2 * * *
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test-all:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - uses: hashicorp/setup-terraform@dfe3c3f87815947d99a8997f908cb6525fc44e9e # v4.0.1
        with:
          terraform_version: 1.11.4
          terraform_wrapper: false
      - run: cargo install --locked cargo-deny@0.19.0
      - run: sudo --preserve-env env "PATH=$PATH" .ci/run all # the tests start their own Docker engine
      - if: always() # the cache is saved without root
        run: sudo chown -R "$USER" . ~/.cargo ~/.cache
