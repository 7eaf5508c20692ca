#!/usr/bin/env bash
# Installs the plugin and the provider: from the release of this checkout's version if there is one, or else from source.
set -euo pipefail

usage() {
  cat <<'TEXT'
Installs flux-inferadb and terraform-provider-inferadb into one directory, and the provider also into ~/.terraform.d, where
Terraform and OpenTofu find it. Downloads the release of this checkout's version and verifies its checksums. If there is no release
for this machine, builds the programs with Rust.

usage: scripts/install.sh [DIRECTORY]    default: $FLUXCD_PLUGINS or ~/.fluxcd/plugins

environment variables:
  FROM               `source` builds even if there is a release, and `release` never builds
  CLOUDS             clouds that a built provider supports, such as `docker` or `aws,docker`. Default: those that terraform/ uses
  INFERADB_RELEASES  where releases are published, such as https://github.com/OWNER/REPOSITORY/releases/download
TEXT
}

fail() {
  echo "error: $*" >&2
  exit 1
}

plugin=flux-inferadb
provider=terraform-provider-inferadb
# No default before the first release (docs/releasing.md): whoever has the name would decide what runs with your credentials.
releases=${INFERADB_RELEASES:-}

case ${1:-} in -h | --help) usage && exit ;; esac
from=${FROM:-}
case $from in '' | source | release) ;; *) fail "FROM is \`$from\`. Use \`source\` or \`release\`." ;; esac
directory=${1:-${FLUXCD_PLUGINS:-$HOME/.fluxcd/plugins}}
programs=("$plugin" "$provider")
if [ -z "$releases" ]; then
  [ "$from" != release ] || fail 'No release is published yet. Set INFERADB_RELEASES to your own, or build with FROM=source.'
  from=source
fi
mkdir -p "$directory"
directory=$(cd "$directory" && pwd)
cd "$(dirname "$0")/.."

version=$(sed -n '/^version = "/ { s/^[^"]*"\(.*\)"$/\1/p; q; }' Cargo.toml)
platform=$(scripts/platform.sh)
# In the same filesystem, so that each program is replaced at once. The old one may be running.
work=$(mktemp -d "$directory/.install.XXXXXX")
trap 'rm -rf "$work"' EXIT
mkdir "$work/ready"

require() { # PROGRAM
  command -v "$1" >/dev/null || fail "$1 is missing from PATH. Install it."
}

# Returns 1 only if the server says that the file does not exist. An outage must not start a long build.
fetch() { # URL FILE
  local status
  status=$(curl --silent --show-error --location --proto-redir =https --connect-timeout 20 --max-time 900 \
    --output "$2" --write-out '%{http_code}' "$1") || status='no answer'
  case $status in
    200) ;;
    404) return 1 ;;
    *) fail "Cannot download $1: $status. Try again, or build the programs with FROM=source." ;;
  esac
}

sha256() { # FILE
  if command -v sha256sum >/dev/null; then sha256sum; else shasum --algorithm 256; fi <"$1" | cut -d ' ' -f 1
}

# The names are those of xtask/src/release. Returns 1 if the program has no release for this platform.
download() { # PROGRAM
  local checksums=checksums.txt archive=$1_${version}_$platform.tar.gz
  if [ "$1" = $provider ]; then
    checksums=SHA256SUMS archive=$1_${version}_$platform.zip
  fi
  local url=${releases%/}/v$version expected
  fetch "$url/$1_${version}_$checksums" "$work/checksums" || return 1
  grep -Eq '^[0-9a-f]{64}  ' "$work/checksums" || fail "$url/$1_${version}_$checksums has no checksums. Check your proxy."
  expected=$(awk -v name="$archive" '$2 == name { print $1 }' "$work/checksums")
  [ -n "$expected" ] || return 1

  echo "Downloading $archive" >&2
  fetch "$url/$archive" "$work/archive" || fail "The release v$version lacks $archive. Build the programs with FROM=source."
  [ "$(sha256 "$work/archive")" = "$expected" ] ||
    fail "$archive does not have the checksum of the release, so nothing was installed. Try again, and report it if it persists."
  if [ "$1" = $provider ]; then
    require unzip
    unzip -p "$work/archive" "$1_v$version"
  else
    tar -xzOf "$work/archive" "$1"
  fi >"$work/ready/$1" || fail "Cannot unpack $archive. Check the free space in $directory."
}

clouds_in_use() {
  sed -nE 's|.*provider_type *= "([a-z]+)".*|\1|p; s|.*source *= ".*/regions/[^/]+/([a-z]+)".*|\1|p' \
    terraform/environments/*/regions.tf | sort -u | paste -s -d , -
}

build() {
  command -v cargo >/dev/null || fail 'Building the programs needs Rust. Install it: https://rustup.rs'
  local options=(--locked --profile laptop --no-default-features) program clouds cloud
  for program in "${programs[@]}"; do
    options+=(--package "$program")
    [ "$program" = $provider ] || continue
    clouds=${CLOUDS:-$(clouds_in_use)}
    for cloud in ${clouds//,/ }; do
      [ -f "provider/clouds/$cloud/Cargo.toml" ] || fail "\`$cloud\` is not a cloud. Use $(clouds_in_use), or a part of that."
      options+=(--features "$provider/$cloud")
    done
    echo "The provider will support: $clouds. To change that, set CLOUDS." >&2
    case ,${clouds// /,}, in *,aws,*) cargo xtask preflight ;; esac
  done
  cargo build "${options[@]}"
  for program in "${programs[@]}"; do
    cp "${CARGO_TARGET_DIR:-target}/laptop/$program" "$work/ready/"
  done
}

# Terraform gets a launcher, which has the same checksum for every build (docs/architecture-decisions/0120).
install_for_terraform() {
  local home=$HOME/.terraform.d name=${provider}_v$version package
  package=$home/plugins/$(cat provider/package/address)/$version/$platform
  mkdir -p "$package" "$home/inferadb"
  install -m 755 "$work/ready/$provider" "$home/inferadb/draft"
  mv -f "$home/inferadb/draft" "$home/inferadb/$name"
  install -m 755 provider/package/launcher.sh "$home/inferadb/draft"
  mv -f "$home/inferadb/draft" "$package/$name"
  echo "Installed the provider for Terraform and OpenTofu in $home" >&2
}

if [ "$from" != source ]; then
  require curl
  for program in "${programs[@]}"; do
    download "$program" && continue
    [ "$from" != release ] || fail "There is no release v$version of $program for $platform. Build it with FROM=source."
    echo "There is no release v$version of $program for $platform. Building from source." >&2
    from=source
    break
  done
fi
[ "$from" != source ] || build

install_for_terraform
for program in "${programs[@]}"; do
  chmod 755 "$work/ready/$program"
  mv -f "$work/ready/$program" "$directory/$program"
  echo "Installed $directory/$program $version (${from:-release})" >&2
done
