#!/usr/bin/env bash
# The steps of a release: docs/releasing.md
set -euo pipefail
cd "$(dirname "$0")/.."

usage() {
  cat <<'TEXT'
Builds, packages and publishes the provider and the Flux plugin.

usage: scripts/release.sh STEP

  build    compiles both programs for this machine into PROGRAMS/PLATFORM
  package  packages all platforms in PROGRAMS into RELEASE/provider and RELEASE/plugin
  publish  creates the GitHub releases of both; needs `gh` and a token that can write to both repositories

environment variables:
  TAG              tag of the release (default: v and the version in Cargo.toml)
  PROGRAMS         default: .build/programs
  RELEASE          default: .build/release
  RUST_TARGET      a target for this machine's platform, such as x86_64-unknown-linux-musl (default: that of rustc)
  GPG_FINGERPRINT  key that signs the provider's checksums
  PREVIOUS         the plugin's catalog entry from the previous release
TEXT
}

tag=${TAG:-v$(scripts/version.sh)}
programs=${PROGRAMS:-.build/programs}
release=${RELEASE:-.build/release}
# The registries only read repositories with such a name.
provider_repository=inferadb/terraform-provider-inferadb

build() {
  local directory
  directory=$programs/$(scripts/platform.sh)
  scripts/need.sh rust
  echo "Building in release mode. The first build takes half an hour, most of it for AWS' SDK."
  [ -z "${RUST_TARGET:-}" ] || rustup target add "$RUST_TARGET"
  cargo build --locked --workspace --release ${RUST_TARGET:+--target "$RUST_TARGET"} --bin terraform-provider-inferadb --bin flux-inferadb
  mkdir -p "$directory"
  cp "${CARGO_TARGET_DIR:-target}/${RUST_TARGET:-}"/release/{terraform-provider-inferadb,flux-inferadb} "$directory"
}

package() {
  local providers=() plugins=() directory
  for directory in "$programs"/*_*; do
    providers+=("${directory##*/}=$directory/terraform-provider-inferadb")
    plugins+=("${directory##*/}=$directory/flux-inferadb")
  done
  rm -rf "$release/provider" "$release/plugin"
  scripts/release-provider.sh "$tag" "$release/provider" "${providers[@]}"
  scripts/release-plugin.sh "$tag" "$release/plugin" "${plugins[@]}"
}

publish() {
  local options=(--title "$tag" --notes "See the [changelog](https://github.com/inferadb/deploy/blob/$tag/CHANGELOG.md).") commit date
  [[ $tag != *-* ]] || options+=(--prerelease)
  if [ ! -f "$release/provider/terraform-provider-inferadb_${tag#v}_SHA256SUMS.sig" ]; then
    echo "error: $release/provider has no signature for $tag: package it with GPG_FINGERPRINT" >&2
    exit 1
  fi
  [ -f .build/sbom.cdx.json ] || make sbom
  # The registries read the documentation from the tag. A commit with docs/ is all that the other repository needs.
  # With a fixed date, a second run pushes the same commit.
  date=$(git log -1 --format=%cI)
  commit=$(git ls-tree HEAD LICENSE docs | git mktree |
    GIT_AUTHOR_DATE=$date GIT_COMMITTER_DATE=$date xargs git -c user.name=InferaDB -c user.email=flux@inferadb.com commit-tree -m "$tag")
  git -c credential.helper= -c 'credential.helper=!gh auth git-credential' push "https://github.com/$provider_repository.git" "$commit:refs/tags/$tag"
  # The registries have the checksums of a published release, so it must not change.
  if [ "$(gh release view "$tag" --repo "$provider_repository" --json isDraft --jq .isDraft 2>/dev/null)" != false ]; then
    gh release create "$tag" --repo "$provider_repository" --verify-tag "${options[@]}" "$release"/provider/*
  fi
  gh release create "$tag" --repo inferadb/deploy --verify-tag "${options[@]}" "$release"/plugin/* .build/sbom.cdx.json
}

case ${1:-} in
  build | package | publish) "$1" ;;
  -h | --help) usage ;;
  *) usage >&2 && exit 2 ;;
esac
