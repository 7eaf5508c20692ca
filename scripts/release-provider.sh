#!/usr/bin/env bash
# Packages built programs of the provider as the Terraform and OpenTofu registries want them
# (developer.hashicorp.com/terraform/registry/providers/publishing).
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source=scripts/release-common.sh
. "$root/scripts/release-common.sh"

usage() {
  cat <<'TEXT'
Packages the Terraform provider for a release.

usage: scripts/release-provider.sh vVERSION DIRECTORY PLATFORM=PROGRAM...

  vVERSION          tag of the release: v and the version in Cargo.toml
  DIRECTORY         output directory; must be empty or not exist
  PLATFORM=PROGRAM  for example linux_amd64=target/release/terraform-provider-inferadb

Writes terraform-provider-inferadb_VERSION_PLATFORM.zip, the manifest, the checksums and their signature.
Archives and checksums are reproducible: the same programs give the same bytes.

environment variables:
  GPG_FINGERPRINT    key that signs the checksums. Without it, there is no signature, and registries refuse the release.
  SOURCE_DATE_EPOCH  modification time of the archived files, in seconds since 1970 (default: that of the last commit)
TEXT
}

read_arguments "$@"
command -v zip >/dev/null || fail 'zip is not installed (Debian and Ubuntu: apt-get install zip)'
if [ -n "${GPG_FINGERPRINT:-}" ]; then
  algorithm=$(gpg --batch --with-colons --list-secret-keys "$GPG_FINGERPRINT" 2>/dev/null | awk -F : '$1 == "sec" { print $4 }') ||
    fail "gpg has no secret key '$GPG_FINGERPRINT': import it, or correct GPG_FINGERPRINT"
  # 1 is RSA and 17 is DSA (RFC 9580, section 9.1).
  case $algorithm in 1 | 17) ;; *) fail "the Terraform Registry refuses the algorithm of the key '$GPG_FINGERPRINT': use an RSA key" ;; esac
fi

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
mkdir "$scratch/out"
prefix=terraform-provider-inferadb_$version
binary=terraform-provider-inferadb_v$version
# GNU date, or that of macOS.
modified=$(date -u -d "@$epoch" +%Y%m%d%H%M.%S 2>/dev/null || date -u -r "$epoch" +%Y%m%d%H%M.%S)

for i in "${!platforms[@]}"; do
  platform=${platforms[$i]} stage=$scratch/${platforms[$i]}
  mkdir "$stage"
  install -m 644 "$root/LICENSE" "$stage/LICENSE"
  install -m 755 "${programs[$i]}" "$stage/$binary"
  # zip stores local time.
  (cd "$stage" && export TZ=UTC && touch -t "$modified" LICENSE "$binary" && zip -q -X "$scratch/out/${prefix}_$platform.zip" LICENSE "$binary")
done

echo '{"version": 1, "metadata": {"protocol_versions": ["5.0"]}}' >"$scratch/out/${prefix}_manifest.json"
checksums=$scratch/out/${prefix}_SHA256SUMS
(cd "$scratch/out" && LC_ALL=C "${sum[@]}" -- * >"$scratch/checksums" && mv "$scratch/checksums" "$checksums")
if [ -n "${GPG_FINGERPRINT:-}" ]; then
  gpg --batch --no-armor --local-user "$GPG_FINGERPRINT" --output "$checksums.sig" --detach-sign "$checksums"
else
  echo 'warning: the checksums are not signed, so registries refuse this release. Set GPG_FINGERPRINT to sign them.' >&2
fi

mkdir -p "$directory"
cp "$scratch/out/"* "$directory/"
cat "$checksums"
