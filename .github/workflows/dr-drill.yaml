# Replicates staging to a temporary second region every month: docs/runbooks/region-failover.md
name: Disaster recovery drill
on:
  schedule:
    - cron: 41 6 1 * *
  workflow_dispatch:
permissions:
  contents: read
concurrency: dr-drill
jobs:
  drill:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    environment: drill
    permissions:
      contents: read
      id-token: write # to log in to AWS
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - uses: hashicorp/setup-terraform@dfe3c3f87815947d99a8997f908cb6525fc44e9e # v4.0.1
        with:
          terraform_version: 1.11.4
          terraform_wrapper: false
      - run: make mirror && cargo xtask tools helm # before the build can read any credentials
      - name: Add the checksum of this build to the lock file
        run: terraform get && terraform providers lock -fs-mirror=../../../.build/mirror inferadb/inferadb
        working-directory: terraform/environments/staging
      - run: printenv ACCOUNT_TFVARS >terraform/environments/staging/account.auto.tfvars
        env:
          ACCOUNT_TFVARS: ${{ vars.ACCOUNT_TFVARS }}
      - uses: tailscale/github-action@780049a30b6ff5c378a9e7b389d15ece7a204888 # v4.1.3
        with:
          oauth-client-id: ${{ vars.TAILSCALE_CLIENT_ID }}
          oauth-secret: ${{ secrets.TAILSCALE_CLIENT_SECRET }}
          tags: tag:ci
      - id: aws
        uses: aws-actions/configure-aws-credentials@e6de054238d6b7531b4efff3b6587d9aade6a06c # v6.2.3
        with:
          role-to-assume: ${{ vars.AWS_ROLE_ARN }}
          role-duration-seconds: 14400
          aws-region: us-east-1
      - run: make dr-drill
        timeout-minutes: 150 # leaves time to clean up
        env:
          GIT_PASSWORD: ${{ secrets.GIT_PASSWORD }}
      - if: (failure() || cancelled()) && steps.aws.outcome == 'success'
        run: make dr-drill STEP=clean-up
