#!/usr/bin/env bash
# Gives all files the name of your repository: docs/develop/publishing.md
set -euo pipefail
cd "$(dirname "$0")/.."

if [[ ! ${1:-} =~ ^[A-Za-z0-9-]+/[A-Za-z0-9_.-]+$ || ! ${2:-} =~ ^[A-Za-z0-9-]*$ || $# -gt 2 ]]; then
  cat >&2 <<'TEXT'
Sets the repository's name on GitHub, the names of its packages, and the provider's address NAMESPACE/inferadb.

usage: scripts/set-name.sh OWNER/REPOSITORY [NAMESPACE]

NAMESPACE is a user or an organization on GitHub, and defaults to OWNER. Whoever owns it decides what `terraform init` installs.
TEXT
  exit 2
fi

OLD_NAME=$(sed -n 's/.*const REPOSITORY: &str = "\(.*\)";/\1/p' xtask/src/release/names.rs)
OLD_ADDRESS=$(cat provider/package/address)
NAME=$1
# Without a host, Terraform and OpenTofu each use their own registry.
ADDRESS=$(tr '[:upper:]' '[:lower:]' <<<"${2:-${NAME%/*}}")/inferadb
export OLD_NAME OLD_ADDRESS NAME ADDRESS

if [ "$ADDRESS" = inferadb/inferadb ]; then
  echo 'error: The Terraform Registry has another provider inferadb/inferadb. Pass another NAMESPACE.' >&2
  exit 1
fi
if [ "$ADDRESS" = "$NAME" ]; then
  echo "error: $NAME is the provider's address too, so this script could not change either again. Rename the repository." >&2
  exit 1
fi

# One pass, so that no replacement is replaced again. The names of images are in lower case.
# shellcheck disable=SC2016
git grep -zIliF -e "$OLD_NAME" -e "$OLD_ADDRESS" | xargs -0 perl -pi -e '
  s{ (?: (ghcr\.io/\L\Q$ENV{OLD_NAME}\E\E) | (?<![\w.-]) (?: (\Q$ENV{OLD_ADDRESS}\E) | \Q$ENV{OLD_NAME}\E ) ) (?![\w-]) }
   { $1 ? "ghcr.io/\L$ENV{NAME}" : $2 ? $ENV{ADDRESS} : $ENV{NAME} }gex'
perl -pi -e "s{^site-url = \\K.*}{\"/${NAME#*/}/\"}" docs/site/book.toml
cargo fmt --all
echo "The repository is $NAME, and the provider is $ADDRESS. Commit the changes."
