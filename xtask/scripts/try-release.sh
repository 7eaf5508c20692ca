#!/usr/bin/env bash
# Installs a packaged release with its own installer, as a user does, and starts both programs. The release is not signed yet, so
# this script signs a copy with a temporary key.
# Usage: try-release.sh [FOLDER]    default: .build/release. It installs into $HOME
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
release=${1:-$root/.build/release}

# A short path: that of gpg-agent's socket is limited.
work=$(mktemp -d /tmp/release-XXXXXX)
export GNUPGHOME=$work/keys
trap 'gpgconf --kill gpg-agent; [ -z "${server:-}" ] || kill "$server"; rm -rf "$work"' EXIT
mkdir -m 700 "$GNUPGHOME"
cp -R "$release/plugin" "$release/provider" "$work"
gpg --batch --quiet --passphrase '' --quick-generate-key trial@example.com rsa2048 sign
gpg --armor --export >"$work/key.asc"
"$root/scripts/sign-release.sh" "$work" "$work/key.asc"

version=$(sed -n "s/^published_version='\(.*\)'$/\1/p" "$work/plugin/install.sh")
mkdir "$work/v$version"
mv "$work"/plugin/* "$work"/provider/* "$work/v$version"
mkfifo "$work/output"
python3 -u -m http.server --bind 127.0.0.1 --directory "$work" 0 >"$work/output" &
server=$!
exec 3<"$work/output"
read -r _ _ _ _ _ port _ <&3 # Serving HTTP on 127.0.0.1 port PORT

INFERADB_RELEASES=http://127.0.0.1:$port INFERADB_SIGNING_KEY=$work/key.asc bash "$work/v$version/install.sh"
for program in flux-inferadb terraform-provider-inferadb; do
  actual=$("${FLUXCD_PLUGINS:-$HOME/.fluxcd/plugins}/$program" --version)
  echo "$actual"
  [ "$actual" = "$program $version" ] || { echo "error: $program is not version $version. Build it again." >&2 && exit 1; }
done
