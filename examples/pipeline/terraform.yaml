# Plans each pull request without the clusters' secrets. After a merge, another runner applies the saved plans in order.
name: Terraform

on:
  pull_request:
  push:
    branches: [main]
  workflow_dispatch:
    inputs:
      accept-disruption:
        description: Apply plans that the policy refuses
        type: boolean

permissions:
  contents: read

concurrency:
  group: terraform-${{ github.ref }}

env:
  # The root modules, standbys first. After a failure, no further root is applied.
  ROOTS: terraform/trial
  PROVIDER_URL: ${{ vars.PROVIDER_URL }}
  PROVIDER_SHA256: ${{ vars.PROVIDER_SHA256 }}
  SPACES_ACCESS_KEY_ID: ${{ secrets.SPACES_ACCESS_KEY_ID }}
  SPACES_SECRET_ACCESS_KEY: ${{ secrets.SPACES_SECRET_ACCESS_KEY }}
  AWS_ACCESS_KEY_ID: ${{ secrets.STATE_ACCESS_KEY_ID }}
  AWS_SECRET_ACCESS_KEY: ${{ secrets.STATE_SECRET_ACCESS_KEY }}
  TF_IN_AUTOMATION: "1"
  TF_INPUT: "0"

defaults:
  run:
    shell: bash

jobs:
  plan:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    env:
      DIGITALOCEAN_TOKEN: ${{ secrets.DIGITALOCEAN_READ_TOKEN }}
      INFERADB_ENCRYPTION_KEY: withheld
      # A plan needs a value for each ephemeral variable, but saves none.
      TF_VAR_secrets: '{ git_token = "unused", controller_token = "unused", webhook_url = "unused" }'
    steps:
      - &checkout
        uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # the plan refuses a revision that is older than the deployed one
          persist-credentials: false
      - &opentofu
        uses: opentofu/setup-opentofu@a1320f892987e89d278cc92dc5adc984fb93aca4 # v2.0.2
        with:
          tofu_version: 1.12.6
          tofu_wrapper: false
      - &initialize
        name: Install the provider, and initialize
        run: |
          package=~/.terraform.d/plugins/unpublished.invalid/inferadb-deploy/inferadb/${PROVIDER_URL##*/}
          curl --fail --silent --show-error --location --max-time 600 --create-dirs --output "$package" "$PROVIDER_URL"
          sha256sum --check <<<"$PROVIDER_SHA256  $package"
          for root in $ROOTS; do
            tofu -chdir="$root" init
            # Only a backend writes this file.
            if [ ! -e "$root/.terraform/terraform.tfstate" ]; then
              echo "::error::$root has no backend, so its state would be lost with this runner. Add one."
              exit 1
            fi
          done
      - name: Plan
        run: |
          for root in $ROOTS; do
            mkdir -p "plans/$root"
            tofu -chdir="$root" plan -lock=false -out="$PWD/plans/$root/plan"
          done
      - name: Check the policy
        if: ${{ !inputs.accept-disruption }}
        run: |
          for root in $ROOTS; do
            tofu -chdir="$root" show -json "$PWD/plans/$root/plan" | jq --raw-output --from-file .github/deny-disruption.jq
          done
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: github.ref == 'refs/heads/main'
        with:
          name: plans
          path: plans
          overwrite: true
          retention-days: 1

  apply:
    if: github.ref == 'refs/heads/main'
    needs: plan
    runs-on: ${{ vars.RUNNER }} # its address must be in `admin_cidrs`
    environment: apply
    env:
      DIGITALOCEAN_TOKEN: ${{ secrets.DIGITALOCEAN_TOKEN }}
      INFERADB_ENCRYPTION_KEY: ${{ secrets.INFERADB_ENCRYPTION_KEY }}
      INFERADB_OLD_ENCRYPTION_KEY: ${{ secrets.INFERADB_OLD_ENCRYPTION_KEY }}
      TF_VAR_secrets: ${{ secrets.TF_VAR_SECRETS }}
    steps:
      - *checkout
      - *opentofu
      - *initialize
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: plans
          path: plans
      - name: Apply
        run: |
          for root in $ROOTS; do
            tofu -chdir="$root" apply -lock-timeout=10m "$PWD/plans/$root/plan"
          done
