#!/usr/bin/env bash
# Packages built programs of the Flux plugin for `flux plugin install`: one archive per platform, checksums, and the manifest for a
# plugin catalog.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source=scripts/release-common.sh
. "$root/scripts/release-common.sh"

usage() {
  cat <<'TEXT'
Packages the Flux plugin for a release.

usage: scripts/release-plugin.sh vVERSION DIRECTORY PLATFORM=PROGRAM...

  vVERSION          tag of the release: v and the version in Cargo.toml
  DIRECTORY         output directory; must be empty or not exist
  PLATFORM=PROGRAM  for example linux_amd64=target/release/flux-inferadb. Platforms are darwin, linux or windows, and amd64 or arm64.

Writes flux-inferadb_VERSION_PLATFORM.tar.gz (.zip for windows), flux-inferadb_VERSION_checksums.txt and inferadb.yaml.
The output is reproducible: the same programs give the same bytes.

environment variables:
  REPOSITORY         repository of the release (default: https://github.com/inferadb/deploy)
  PREVIOUS           manifest of the previous release. Its versions are added to the new manifest.
  SOURCE_DATE_EPOCH  modification time of the archived files, in seconds since 1970 (default: that of the last commit)
TEXT
}

read_arguments "$@"

repository=${REPOSITORY:-https://github.com/inferadb/deploy}
[[ $repository =~ ^https://[^/]+/.*[^/]$ ]] || fail "REPOSITORY is '$repository': use an https:// URL without a trailing slash"
previous=${PREVIOUS:-}
if [ -n "$previous" ]; then
  grep -qx 'versions:' "$previous" 2>/dev/null || fail "PREVIOUS is '$previous', which is not a manifest from this script"
  ! grep -qxF "  - version: $version" "$previous" || fail "'$previous' already has version $version"
fi
# Only GNU tar can set owner and time of the entries.
tar=tar
if command -v gtar >/dev/null; then tar=gtar; fi
$tar --version 2>/dev/null | grep -q 'GNU tar' || fail "GNU tar is not installed (macOS: brew install gnu-tar)"

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
mkdir "$scratch/out"

for i in "${!platforms[@]}"; do
  platform=${platforms[$i]} stage=$scratch/${platforms[$i]}
  name=flux-inferadb_${version}_$platform
  mkdir "$stage"
  cp "$root/LICENSE" "$stage/LICENSE"
  chmod 644 "$stage/LICENSE"
  case $platform in
    windows_*)
      command -v zip >/dev/null || fail "zip is not installed (needed for the Windows archive)"
      install -m 755 "${programs[$i]}" "$stage/flux-inferadb.exe"
      # zip stores local time.
      TZ=UTC touch -d "@$epoch" "$stage/LICENSE" "$stage/flux-inferadb.exe"
      (cd "$stage" && TZ=UTC zip -q -X "$scratch/out/$name.zip" LICENSE flux-inferadb.exe)
      ;;
    *)
      install -m 755 "${programs[$i]}" "$stage/flux-inferadb"
      $tar --format=ustar --sort=name --mtime="@$epoch" --owner=0 --group=0 --numeric-owner \
        -C "$stage" -cf - LICENSE flux-inferadb | gzip -9 -n >"$scratch/out/$name.tar.gz"
      ;;
  esac
done

checksums=flux-inferadb_${version}_checksums.txt
(cd "$scratch/out" && LC_ALL=C "${sum[@]}" -- * >"$scratch/checksums" && mv "$scratch/checksums" "$checksums")

{
  cat <<TEXT
  - version: $version
    platforms:
TEXT
  while read -r checksum archive; do
    platform=${archive#"flux-inferadb_${version}_"}
    platform=${platform%.tar.gz}
    platform=${platform%.zip}
    cat <<TEXT
      - os: ${platform%_*}
        arch: ${platform#*_}
        url: $repository/releases/download/$tag/$archive
        checksum: sha256:$checksum
TEXT
  done <"$scratch/out/$checksums"
  if [ -n "$previous" ]; then sed '1,/^versions:$/d' "$previous"; fi
} >"$scratch/versions"

# Flux installs the first version by default, so the newest release comes first and pre-releases come last.
versions=$(sed -n 's/^  - version: //p' "$scratch/versions")
sorted=$(grep -v -- - <<<"$versions" | sort -rV || true; grep -- - <<<"$versions" | sort -rV || true)
{
  cat <<TEXT
apiVersion: cli.fluxcd.io/v1beta1
kind: Plugin
name: inferadb
description: Builds, validates and compares a whole Flux fleet offline, and adds regions to it
homepage: $repository
source: $repository
bin: flux-inferadb
versions:
TEXT
  while read -r version; do
    awk -v heading="  - version: $version" '/^  - version: / { inside = $0 == heading } inside' "$scratch/versions"
  done <<<"$sorted"
} >"$scratch/out/inferadb.yaml"

mkdir -p "$directory"
cp "$scratch/out/"* "$directory/"
cat "$directory/$checksums"
