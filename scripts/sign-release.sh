#!/usr/bin/env bash
# Signs the checksums of a packaged release. It runs only gpg, so that no other program is near the secret key.
set -euo pipefail

usage() {
  cat <<'TEXT'
Signs the checksums of the provider and the plugin. gpg must have the secret key, without a passphrase.

usage: scripts/sign-release.sh [FOLDER [PUBLIC_KEY]]    default: .build/release provider/package/signing-key.asc
TEXT
}

fail() {
  echo "error: $*" >&2
  exit 1
}

case ${1:-} in -h | --help) usage && exit ;; esac
root=$(dirname "$0")/..
release=${1:-$root/.build/release}
public_key=${2:-$root/provider/package/signing-key.asc}

# The installer has this key, and would refuse the signature of any other.
keys=$(gpg --batch --with-colons --show-keys "$public_key") ||
  fail "Cannot read $public_key. Write it with \`gpg --armor --export FINGERPRINT\`."
# 1 is RSA and 17 is DSA (RFC 9580, section 9.1).
case $(awk -F : '$1 == "pub" { printf "%s ", $4 }' <<<"$keys") in
  '1 ' | '17 ') ;;
  *) fail "The Terraform Registry refuses $public_key. Use one RSA key." ;;
esac
fingerprint=$(awk -F : '$1 == "fpr" { print $10; exit }' <<<"$keys")

for checksums in "$release"/provider/*_SHA256SUMS "$release"/plugin/*_checksums.txt; do
  [ -f "$checksums" ] || fail "$release has no release. Run \`cargo xtask release package\`."
  # The registries need the binary form.
  gpg --batch --yes --no-armor --local-user "$fingerprint" --output "$checksums.sig" --detach-sign "$checksums" ||
    fail "gpg cannot sign with the key $fingerprint. Import its secret key."
done
