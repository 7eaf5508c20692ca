# Signs an image of InferaDB. The repositories that build the images call it: docs/reference/supply-chain.md
# Clusters trust this file's path and branch. If you rename it, they refuse the images that it signs from then on.
name: Sign an image
on:
  workflow_call:
    inputs:
      digest:
        description: Digest of the image in ghcr.io/OWNER/REPOSITORY of the caller, as `sha256:…`.
        type: string
        required: true
permissions: {}
jobs:
  sign:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      id-token: write
      packages: write
    env:
      DIGEST: ${{ inputs.digest }}
    steps:
      # Any repository on GitHub can call a public workflow. GitHub's variables describe the caller.
      - name: Check the caller
        env:
          # OWNER/REPOSITORY/PATH@REF of this file. Through JSON, because actionlint 1.7 does not know the property.
          WORKFLOW: ${{ fromJSON(toJSON(job)).workflow_ref }}
        run: |
          fail() { echo "::error::$1"; exit 1; }
          # The repositories whose images are signed. Add those of your own apps.
          [[ $GITHUB_REPOSITORY =~ ^"${WORKFLOW%%/*}"/(control|dashboard|engine)$ ]] || fail "$GITHUB_REPOSITORY does not build an image of InferaDB."
          [[ $GITHUB_EVENT_NAME =~ ^(push|release|workflow_dispatch)$ ]] || fail "Images from the event $GITHUB_EVENT_NAME are not signed."
          [[ $GITHUB_REF =~ ^refs/(heads/main$|tags/v) ]] || fail "Only images from main and from version tags are signed."
          [[ $DIGEST =~ ^sha256:[0-9a-f]{64}$ ]] || fail "The input digest is not a SHA-256 digest."
      - uses: sigstore/cosign-installer@6f9f17788090df1f26f669e9d70d6ae9567deba6 # v4.1.2
        with:
          cosign-release: v3.1.2
      - name: Sign
        env:
          TOKEN: ${{ github.token }}
        run: |
          cosign login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          cosign sign --yes --annotations "repository=${GITHUB_REPOSITORY,,}" "ghcr.io/${GITHUB_REPOSITORY,,}@$DIGEST"
      # Fails if the caller names a tag or a commit of this workflow, which clusters do not trust.
      - name: Verify
        env:
          WORKFLOW: ${{ fromJSON(toJSON(job)).workflow_ref }}
        run: >-
          cosign verify "ghcr.io/${GITHUB_REPOSITORY,,}@$DIGEST"
          --certificate-oidc-issuer https://token.actions.githubusercontent.com
          --certificate-identity "https://github.com/${WORKFLOW%%@*}@refs/heads/main"
