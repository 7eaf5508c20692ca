#!/usr/bin/env bash
# Gives all files the version of the next release: docs/develop/publishing.md
# shellcheck disable=SC2016
set -euo pipefail
cd "$(dirname "$0")/.."

# shellcheck source=scripts/ci-tools.sh
source scripts/ci-tools.sh

edit() { # PERL_CODE PATTERN PATH...
  git grep -zIlE "$2" -- "${@:3}" | xargs -0 perl -0777 -pi -e "$1"
}

list_checksums() (
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  cd "$work"
  for tool in terraform tofu kustomize helm; do
    for architecture in amd64 arm64; do
      locate $tool $architecture
      # Only Helm has a list for each architecture.
      [[ $url/$checksums == "${listed-}" ]] || download "$url/$checksums" checksums || : >checksums
      listed=$url/$checksums
      select_checksum <checksums | grep -xE '[0-9a-f]{64} +[A-Za-z0-9._-]+' ||
        fail "Cannot get the checksum of $url/$archive. Nothing was changed. Check your connection, and run the command again."
    done
  done
)

if [[ $# -ne 1 || $1 == -* ]]; then
  echo 'usage: scripts/set-release.sh VERSION    such as 0.1.0-rc.1 or 1.0.0' >&2
  exit 2
fi
VERSION=${1#v}
number='(0|[1-9][0-9]*)'
[[ $VERSION =~ ^$number\.$number\.$number(-[a-z]+(\.$number)?)?$ ]] || fail "\`$1\` is not a version. Use a form such as 1.0.0 or 1.0.0-rc.1."
ADDRESS=$(cat provider/package/address)
[[ $ADDRESS != *.invalid/* ]] || fail 'The repository has no name of yours yet. Run scripts/set-name.sh first.'
NAME=$(sed -n 's/.*const REPOSITORY: &str = "\(.*\)";/\1/p' xtask/src/release/names.rs)
# Only an exact constraint selects a pre-release.
case $VERSION in *-*) CONSTRAINT=$VERSION ;; *) CONSTRAINT="~> ${VERSION%.*}" ;; esac
DATE=$(date -u +%F)
CHECKSUMS=$(list_checksums)
export VERSION ADDRESS NAME CONSTRAINT DATE CHECKSUMS

edit 's/^version = "\K[^"]+/$ENV{VERSION}/m' '^version = ' Cargo.toml
cargo update --quiet --workspace
edit 's/"\Q$ENV{ADDRESS}\E",?\s+version\s*=\s*"\K[^"]+/$ENV{CONSTRAINT}/g' "\"$ADDRESS\"" '*.tf' '*.md' '*.tmpl'
edit 's/^Requires .*`inferadb \K[^`]+/$ENV{CONSTRAINT}/m' '^Requires .*`inferadb ' terraform/modules
perl -0777 -pi -e 's/^release:\n  version: \K.*/$ENV{VERSION}/m' docs/deploy/your-app.md
edit 's{^published_releases=\K.*}{\x27https://github.com/$ENV{NAME}/releases/download\x27}m' '^published_releases=' scripts/install.sh
edit 's/^recorded_checksums=\x27\K[^\x27]*/\n$ENV{CHECKSUMS}\n/m' '^recorded_checksums=' scripts/ci-tools.sh
# The changes of a release candidate belong to the release that follows.
[[ $VERSION == *-* ]] || grep -qF "## $VERSION (" CHANGELOG.md ||
  edit 's/^## .*not released yet.*/## Next (not released yet)\n\n## $ENV{VERSION} ($ENV{DATE})/m' 'not released yet' CHANGELOG.md

# Pages say that nothing is published in a paragraph or a list item that starts with these words, or in a last clause.
claim='[Tt]here is no release'
if git grep -qE "$claim" -- '*.md' '*.md.tmpl'; then
  edit 's/^- \**There is no release yet.*\n(  .*\n)*//gm;
    s/\n\n\K\**There is no release yet(.+\n)+\n?//g;
    s/,\s+and\s+there is no release( yet)?//g;
    s/\n+\z/\n/' "$claim" '*.md' '*.md.tmpl'
fi
echo "The version is $VERSION. Merge the changes, and push the tag v$VERSION."
