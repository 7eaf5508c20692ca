# Fails staging over to a temporary second region every month: docs/runbooks/region-failover.md
name: Disaster recovery drill
on:
  schedule:
    - cron: 41 6 1 * *
  workflow_dispatch:
permissions:
  contents: read
concurrency: dr-drill
jobs:
  # Build scripts run here, without credentials. It uses no cache, which other runs could have changed.
  build:
    if: vars.DRILL_RUNNER != '' # only where the drill is set up: docs/develop/publishing.md
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: xtask/scripts/make-room.sh
      - run: make drill-programs
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: programs
          path: .build/drill
          include-hidden-files: true
          retention-days: 1

  drill:
    needs: build
    runs-on: ${{ vars.DRILL_RUNNER }} # staging's gateway must admit its address
    timeout-minutes: 240
    environment: drill
    permissions:
      contents: read
      id-token: write # to log in to staging's accounts. Every step of the job can use it
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: scripts/check-runner.sh
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: programs
          path: .build/drill
      - run: chmod +x .build/drill/* && realpath .build/drill >>"$GITHUB_PATH"
      - uses: hashicorp/setup-terraform@dfe3c3f87815947d99a8997f908cb6525fc44e9e # v4.0.1
        with:
          terraform_version: 1.11.4
          terraform_wrapper: false
      - uses: tailscale/github-action@780049a30b6ff5c378a9e7b389d15ece7a204888 # v4.1.3
        with:
          oauth-client-id: ${{ vars.TAILSCALE_CLIENT_ID }}
          oauth-secret: ${{ secrets.TAILSCALE_CLIENT_SECRET }}
          tags: tag:ci-staging
      - uses: aws-actions/configure-aws-credentials@e6de054238d6b7531b4efff3b6587d9aade6a06c # v6.2.3
        with:
          role-to-assume: ${{ vars.AWS_ROLE_ARN }}
          role-duration-seconds: 14400
          aws-region: us-east-1
      - if: vars.GCP_IDENTITY_PROVIDER != ''
        uses: google-github-actions/auth@7c6bc770dae815cd3e89ee6cdf493a5fab2cc093 # v3.0.0
        with:
          workload_identity_provider: ${{ vars.GCP_IDENTITY_PROVIDER }}
          service_account: ${{ vars.GCP_SERVICE_ACCOUNT }}
      # It fails while the region of another drill exists, which the last step must not delete.
      - id: check
        run: flux-inferadb drill staging --dry-run
        env:
          GIT_PASSWORD: ${{ secrets.GIT_PASSWORD }}
          GIT_PRIVATE_KEY: ${{ secrets.GIT_PRIVATE_KEY }}
          GIT_KNOWN_HOSTS: ${{ vars.GIT_KNOWN_HOSTS }}
          DIGITALOCEAN_TOKEN: ${{ secrets.DIGITALOCEAN_TOKEN }}
          SPACES_ACCESS_KEY_ID: ${{ secrets.SPACES_ACCESS_KEY_ID }}
          SPACES_SECRET_ACCESS_KEY: ${{ secrets.SPACES_SECRET_ACCESS_KEY }}
          INFERADB_ENCRYPTION_KEY: ${{ secrets.INFERADB_ENCRYPTION_KEY }}
          TF_VAR_digitalocean_controller_token: ${{ secrets.DIGITALOCEAN_CONTROLLER_TOKEN }}
      - run: flux-inferadb drill staging --yes | tee >(sed 's/^/    /' >>"$GITHUB_STEP_SUMMARY")
        shell: bash # with pipefail
        timeout-minutes: 170 # leaves time to clean up
        env:
          GIT_PASSWORD: ${{ secrets.GIT_PASSWORD }}
          GIT_PRIVATE_KEY: ${{ secrets.GIT_PRIVATE_KEY }}
          GIT_KNOWN_HOSTS: ${{ vars.GIT_KNOWN_HOSTS }}
          DIGITALOCEAN_TOKEN: ${{ secrets.DIGITALOCEAN_TOKEN }}
          SPACES_ACCESS_KEY_ID: ${{ secrets.SPACES_ACCESS_KEY_ID }}
          SPACES_SECRET_ACCESS_KEY: ${{ secrets.SPACES_SECRET_ACCESS_KEY }}
          INFERADB_ENCRYPTION_KEY: ${{ secrets.INFERADB_ENCRYPTION_KEY }}
          TF_VAR_digitalocean_controller_token: ${{ secrets.DIGITALOCEAN_CONTROLLER_TOKEN }}
      - if: (failure() || cancelled()) && steps.check.outcome == 'success'
        run: flux-inferadb drill staging --clean-up --yes
        env:
          DIGITALOCEAN_TOKEN: ${{ secrets.DIGITALOCEAN_TOKEN }}
          SPACES_ACCESS_KEY_ID: ${{ secrets.SPACES_ACCESS_KEY_ID }}
          SPACES_SECRET_ACCESS_KEY: ${{ secrets.SPACES_SECRET_ACCESS_KEY }}
          INFERADB_ENCRYPTION_KEY: ${{ secrets.INFERADB_ENCRYPTION_KEY }}
          TF_VAR_digitalocean_controller_token: ${{ secrets.DIGITALOCEAN_CONTROLLER_TOKEN }}
