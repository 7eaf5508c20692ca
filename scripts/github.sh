#!/usr/bin/env bash
# What the workflows do on GitHub. Needs `gh` and a token.
set -euo pipefail
cd "$(dirname "$0")/.."

usage() {
  cat <<'TEXT'
usage: scripts/github.sh COMMAND

  previous-catalog FILE  downloads the plugin's catalog entry of the latest release, if there is a release
TEXT
}

case ${1:-} in
  previous-catalog)
    releases=$(gh release list --exclude-drafts --exclude-pre-releases --limit 1 --json tagName --jq length)
    if [ "$releases" -gt 0 ]; then gh release download --pattern inferadb.yaml --output "$2" --clobber; fi
    ;;
  -h | --help) usage ;;
  *) usage >&2 && exit 2 ;;
esac
