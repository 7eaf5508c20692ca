# Runs the commands for the database against FoundationDB's own packages: docs/develop/testing.md
name: Database
on:
  schedule:
    - cron: 47 3 * * 1
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test-database:
    if: ${{ !github.event.repository.private }} # the runners of a private copy are too small, and cost money
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: xtask/scripts/install-foundationdb.sh "$RUNNER_TEMP" >>"$GITHUB_PATH"
      - run: sudo apt-get update && sudo apt-get install --yes bubblewrap dnsmasq-base libclang-dev
      - run: sudo --preserve-env env "PATH=$PATH" make test-database # Ubuntu restricts user namespaces
        env:
          FDB_CLIENT_LIB_PATH: ${{ runner.temp }}/foundationdb/usr/lib
      - if: always() # the cache is saved without root
        run: sudo chown -R "$USER" "$HOME"
