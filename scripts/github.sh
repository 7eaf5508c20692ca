#!/usr/bin/env bash
# What the workflows do on GitHub. Needs `gh` and a token.
set -euo pipefail
cd "$(dirname "$0")/.."

usage() {
  cat <<'TEXT'
usage: scripts/github.sh COMMAND

  comment NUMBER FILE    writes FILE as the token's only comment on a pull request
  propose-images         opens a pull request for the branch `image-updates`, unless one is open
  previous-catalog FILE  downloads the plugin's catalog entry of the latest release, if there is a release
TEXT
}

case ${1:-} in
  comment) gh pr comment "$2" --body-file "$3" --edit-last --create-if-none ;;
  propose-images)
    open=$(gh pr list --head image-updates --state open --json number --jq length)
    if [ "$open" -eq 0 ]; then
      gh pr create --base main --head image-updates --title 'Deploy new releases to production' \
        --body 'Flux found new releases. Merging starts their canaries in production: docs/guides/release.md'
    fi
    ;;
  previous-catalog)
    releases=$(gh release list --exclude-drafts --exclude-pre-releases --limit 1 --json tagName --jq length)
    if [ "$releases" -gt 0 ]; then gh release download --pattern inferadb.yaml --output "$2" --clobber; fi
    ;;
  -h | --help) usage ;;
  *) usage >&2 && exit 2 ;;
esac
