#!/usr/bin/env bash
# Unpacks FoundationDB's own packages for a workflow, and prints the folders for PATH.
# Usage: xtask/scripts/install-foundationdb.sh DIRECTORY
set -euo pipefail

version=$(yq .foundationdb.preferred "$(dirname "$0")/../../versions.yaml")
cd "$1"
for package in foundationdb-{clients,server}"_$version-1_amd64.deb"; do
  curl --fail --location --remote-name "https://github.com/apple/foundationdb/releases/download/$version/$package"
  dpkg --extract "$package" foundationdb
done
realpath foundationdb/usr/{bin,sbin,lib/foundationdb/backup_agent}
