# Runs the tests, and shows on each pull request what it changes in each cluster.
name: Validate
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: validate-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  test:
    name: ${{ matrix.options }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - options: --suite=main,flux-offline
            cache: without-sdks
          - options: --suite=main,go-oracles,exhaustive # this time, nodes use Talos' library
            cache: without-sdks
          - options: --suite=flux-schemas,other-tools,flux-alerts
            cache: without-sdks
          - options: --suite=lint,doc-tests,sdk-units
            cache: all-clouds
          - options: --suite=aws
            cache: all-clouds
          - options: --suite=gcp,model-traces
            cache: all-clouds
          - options: --suite=docker,opentofu
            cache: all-clouds
          - options: --suite=api-server,bootstrap
            cache: all-clouds
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - if: github.event.repository.private
        run: xtask/scripts/require-public.sh
      - run: xtask/scripts/make-room.sh
      - uses: ./.github/actions/setup
        with:
          cache: ${{ matrix.cache }}
      - run: sudo --preserve-env env "PATH=$PATH" .ci/run "$OPTIONS" # the tests start their own Docker engine
        env:
          OPTIONS: ${{ matrix.options }}
      - if: always() # the cache is saved without root
        run: sudo chown -R "$USER" "$HOME"

  diff:
    if: github.event_name == 'pull_request'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 2 # the merge commit and its parents
      - uses: ./.github/actions/setup
      - run: make flux # downloads the schemas with `flux inferadb schemas`
      - run: make flux-diff BASE=HEAD^1 OUTPUT=markdown | tee "$RUNNER_TEMP/diff.md" >>"$GITHUB_STEP_SUMMARY"
        shell: bash # with pipefail
        continue-on-error: true # the pull request comment lists what is not compared
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: diff
          path: ${{ runner.temp }}/diff.md

  # It runs nothing of the pull request.
  comment:
    needs: diff
    if: github.event.pull_request.head.repo.full_name == github.repository # the token of a fork cannot write
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions:
      pull-requests: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: diff
      - run: gh pr comment "$NUMBER" --repo "$GITHUB_REPOSITORY" --body-file diff.md --edit-last --create-if-none
        env:
          GH_TOKEN: ${{ github.token }}
          NUMBER: ${{ github.event.number }}
