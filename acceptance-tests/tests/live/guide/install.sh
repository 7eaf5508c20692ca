#!/usr/bin/env bash
# Installs the release under test for the reader: the packaged one in $RELEASE, or else a build of this checkout.
set -euo pipefail
cd "$(dirname "$0")/../../../.."

[ -n "${RELEASE:-}" ] || FROM=source exec scripts/install.sh

xtask/scripts/try-release.sh "$RELEASE"
# The release's artifact is only pushed after this test, so Flux reads the same files from the commit.
description=$(dirname "$(readlink "$HOME/.fluxcd/plugins/flux-inferadb")")/release.json
jq '{version, git, commit}' "$description" >"$WORK/release.json"
mv "$WORK/release.json" "$description"
