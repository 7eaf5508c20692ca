# For any Flux repository: docs/operate/pull-request-comments.md
name: Flux diff
description: Shows what a pull request changes in each cluster, in one comment. Fails if the change would.
inputs:
  base:
    description: The revision to merge into. Defaults to the first parent of the merge commit that actions/checkout checks out.
    default: HEAD^1
  name:
    description: The name of the comment. Jobs with different names have their own comments.
    default: diff
  path:
    description: The folder of the repository.
    default: .
  token:
    description: A token that can write pull requests.
    default: ${{ github.token }}
runs:
  using: composite
  steps:
    - run: bash "$GITHUB_ACTION_PATH/install.sh"
      shell: bash
      env:
        INFERADB_RELEASES: ${{ github.server_url }}/${{ github.action_repository || github.repository }}/releases/download
    - run: flux-inferadb diff "$BASE...HEAD" --repo "$FOLDER" --download --output markdown ${NAME:+"--comment=$NAME"} >>"$GITHUB_STEP_SUMMARY"
      shell: bash
      env:
        BASE: ${{ inputs.base }}
        FOLDER: ${{ inputs.path }}
        GITHUB_TOKEN: ${{ inputs.token }}
        # The token of a fork cannot write, so it gets only the summary.
        NAME: ${{ github.event.pull_request.head.repo.full_name == github.repository && inputs.name || '' }}
