#!/usr/bin/env bash
# Installs the plugin and the provider. Each release has a copy of this script, which needs no checkout.
set -euo pipefail

# `cargo xtask release package` fills these in. A checkout has no default until `scripts/set-release.sh` has run: whoever has the name
# would decide what runs with your credentials.
published_version=''
published_releases=''
published_key=''

usage() {
  cat <<'TEXT'
Installs flux-inferadb and terraform-provider-inferadb next to the releases that you already have. Links them into one directory,
and the provider also into ~/.terraform.d, where Terraform and OpenTofu find it. Downloads the release and verifies its signature.
In a checkout whose version has no release for this machine, builds the programs with Rust.

usage: install.sh [DIRECTORY]    default: $FLUXCD_PLUGINS or ~/.fluxcd/plugins

environment variables:
  FROM                  `source` builds even if there is a release, and `release` never builds
  CLOUDS                `aws`, `gcp` or both. A build always has DigitalOcean, Docker and the clouds of your earlier builds
  OPTIMIZE              `1` builds faster programs, but compiles everything again
  INFERADB_HOME         where the releases are kept. Default: ~/.local/share/inferadb
  INFERADB_RELEASES     where releases are published, such as https://github.com/OWNER/REPOSITORY/releases/download
  INFERADB_SIGNING_KEY  file with the public GnuPG key of these releases, in ASCII armor
TEXT
}

fail() {
  echo "error: $*" >&2
  exit 1
}

plugin=flux-inferadb
provider=terraform-provider-inferadb
releases=${INFERADB_RELEASES-$published_releases}

case ${1:-} in -h | --help) usage && exit ;; esac
from=${FROM:-}
case $from in '' | source | release) ;; *) fail "FROM is \`$from\`. Use \`source\` or \`release\`." ;; esac
case ${OPTIMIZE:-0} in
  0) profile=debug ;;
  1) profile=release ;;
  *) fail "OPTIMIZE is \`$OPTIMIZE\`. Use \`1\` or \`0\`." ;;
esac
directory=${1:-${FLUXCD_PLUGINS:-$HOME/.fluxcd/plugins}}
programs=("$plugin" "$provider")
if [ -z "$releases" ]; then
  [ "$from" != release ] || fail 'No release is published yet. Set INFERADB_RELEASES to your own, or build with FROM=source.'
  from=source
fi
key=$published_key
if [ -n "${INFERADB_SIGNING_KEY:-}" ]; then
  key=$(cat "$INFERADB_SIGNING_KEY") || fail 'Cannot read INFERADB_SIGNING_KEY. Set it to the path of a public key.'
fi
store=${INFERADB_HOME:-$HOME/.local/share/inferadb}/releases
mkdir -p "$directory" "$store"
directory=$(cd "$directory" && pwd)
store=$(cd "$store" && pwd)
clouds_file=$(dirname "$store")/clouds

if [ -n "$published_version" ]; then
  [ "$from" != source ] || fail 'FROM=source needs a checkout. Clone the repository, and run "make install" there.'
  from=release
  version=$published_version
else
  cd "$(dirname "$0")/.."
  version=$(sed -n '/^version = "/ { s/^[^"]*"\(.*\)"$/\1/p; q; }' Cargo.toml)
  [ -n "$key" ] || [ ! -f provider/package/signing-key.asc ] || key=$(cat provider/package/signing-key.asc)
fi
# What an environment pins: the version of a download, or the commit of a build.
release=$version
case $(uname -s) in Darwin) os=darwin ;; *) os=linux ;; esac
case $(uname -m) in arm64 | aarch64) platform=${os}_arm64 ;; *) platform=${os}_amd64 ;; esac
# In the same filesystem, so that each program is replaced at once. The old one may be running.
work=$(mktemp -d "$store/.install.XXXXXX")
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

# The checksums come from the same server as the programs, so only their signature shows who made them.
verify() { # URL_OF_CHECKSUMS
  [ -n "$key" ] || fail 'No key can verify this release. Set INFERADB_SIGNING_KEY to its public key, or build with FROM=source.'
  # Debian has either of them without the other.
  local verifier=(gpgv)
  command -v gpgv >/dev/null || verifier=(gpg --batch --no-default-keyring --no-autostart)
  require "${verifier[0]}"
  fetch "$1.sig" "$work/signature" || fail "$1 has no signature, so nothing was installed. Report it."
  # gpgv reads only binary keys. In ASCII armor, they are the lines of Base64 (RFC 9580, section 6.2).
  tr -d '\r' <<<"$key" | grep -E '^[A-Za-z0-9+/]+=*$' | base64 --decode >"$work/key.gpg" ||
    fail 'The signing key is not in ASCII armor. Write it with "gpg --armor --export".'
  verifier+=(--homedir "$work" --keyring "$work/key.gpg")
  [ "${verifier[0]}" = gpgv ] || verifier+=(--verify)
  "${verifier[@]}" "$work/signature" "$work/checksums" 2>"$work/verifier.log" ||
    fail "$1 is not signed with the key of the releases, so nothing was installed. Report it.
$(cat "$work/verifier.log")"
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
  verify "$url/$1_${version}_$checksums"
  expected=$(awk -v name="$archive" '$2 == name { print $1 }' "$work/checksums")
  [ -n "$expected" ] || return 1

  echo "Downloading $archive" >&2
  fetch "$url/$archive" "$work/archive" || fail "The release v$version lacks $archive. Build the programs with FROM=source."
  [ "$(sha256 "$work/archive")" = "$expected" ] ||
    fail "$archive does not have the checksum of the release, so nothing was installed. Try again, and report it if it persists."
  if [ "$1" = $provider ]; then
    require unzip
    unzip -p "$work/archive" "$1_v$version" >"$work/ready/$1"
  else
    tar -xzf "$work/archive" -C "$work/ready" "$1" address launcher.sh release.json LICENSE NOTICE THIRD-PARTY-LICENSES.yaml
  fi || fail "Cannot unpack $archive. Check the free space in $store."
}

# Terraform and Flux read the modules and the GitOps tree of a build from its commit on the remote `origin`.
describe_checkout() {
  local url
  rm -f "$work/ready/release.json"
  if ! url=$(git config --get remote.origin.url) || ! release=$(git rev-parse --verify --quiet HEAD); then
    echo 'warning: This checkout has no remote "origin", so other repositories cannot use it as their release.' >&2
    release=local
    return
  fi
  # Over HTTPS, and without credentials, because the URL is committed.
  url=$(sed -E 's|^(https?://)[^/]*@|\1|
    s|^ssh://([^/]*@)?([^/:]+)(:[0-9]+)?/|https://\2/|
    s|^([^/:]+@)?([^/:]+):/?([^/])|https://\2/\3|' <<<"$url")
  case $url in
    https://* | http://127.0.0.1[:/]*) echo "Terraform and Flux will read this commit from $url" >&2 ;;
    *) echo "warning: Other repositories cannot use $url as their release. Set the remote \"origin\" to an HTTPS URL." >&2 ;;
  esac
  printf '{"version": "%s", "git": "%s", "commit": "%s"}\n' "$version" "$url" "$release" >"$work/ready/release.json"
  if ! git diff --quiet HEAD || [ -z "$(git branch --remotes --contains HEAD)" ]; then
    echo "warning: Other repositories only get what you have pushed to $url. Push your changes, and install again." >&2
  fi
}

# The new provider replaces the one that manages the existing clusters, so it keeps that one's clouds.
list_clouds() {
  {
    echo "digitalocean,docker,${CLOUDS:-}"
    [ ! -f "$clouds_file" ] || cat "$clouds_file"
  } | tr , ' ' | xargs -n 1 | sort -u | xargs
}

build() {
  command -v cargo >/dev/null || fail 'Building the programs needs Rust. Install it: https://rustup.rs'
  # On macOS, another `strip` on PATH may not keep the signature that a program needs to start.
  local strip=strip
  [ $os != darwin ] || strip=/usr/bin/strip
  require $strip
  # Selecting the whole workspace gives each dependency the features that it has in the quickstart and the tests.
  local options=(--workspace) program clouds cloud
  [ $profile = debug ] || options=(--release --package "$plugin" --package "$provider")
  options+=(--bin "$plugin" --bin "$provider" --no-default-features)
  clouds=$(list_clouds)
  for cloud in $clouds; do
    [ -f "provider/clouds-$cloud/Cargo.toml" ] || fail "\`$cloud\` is not a cloud. Use aws, digitalocean, docker or gcp."
    options+=(--features "$provider/$cloud")
  done
  echo "The provider will support: ${clouds// /, }. To add a cloud, set CLOUDS." >&2
  ! grep -Eqs 'aws|gcp' "$clouds_file" || echo "It keeps the clouds of your earlier builds. To drop them, delete $clouds_file" >&2
  # Its warnings must come before the long build.
  describe_checkout
  if [[ " $clouds " == *' aws '* ]]; then
    echo 'Checking the memory for the AWS SDK. The first check compiles for a minute.' >&2
    cargo xtask preflight $profile || fail 'Nothing was installed.'
  fi
  cargo build --locked "${options[@]}"
  for program in "${programs[@]}"; do
    $strip -o "$work/ready/$program" "${CARGO_TARGET_DIR:-target}/$profile/$program"
  done
  cp provider/package/address provider/package/launcher.sh "$work/ready/"
  echo "$clouds" >"$clouds_file"
}

# Terraform gets a launcher, which has the same checksum for every build (docs/architecture-decisions/releases.md).
install_for_terraform() {
  local home=$HOME/.terraform.d name=${provider}_v$version address addresses package
  address=$(cat "$store/$release/address")
  # To an address without a host, Terraform and OpenTofu each add their own registry.
  case $address in */*/*) addresses=("$address") ;; *) addresses=(registry.{terraform.io,opentofu.org}/"$address") ;; esac
  mkdir -p "$home/inferadb"
  ln -sf "$store/$release/$provider" "$home/inferadb/$name"
  for address in "${addresses[@]}"; do
    package=$home/plugins/$address/$version/$platform
    mkdir -p "$package"
    install -m 755 "$store/$release/launcher.sh" "$home/inferadb/draft"
    mv -f "$home/inferadb/draft" "$package/$name"
  done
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

chmod 755 "$work/ready/$plugin" "$work/ready/$provider"
mkdir -p "$store/$release"
mv -f "$work"/ready/* "$store/$release/"
install_for_terraform
for program in "${programs[@]}"; do
  ln -sf "$store/$release/$program" "$directory/$program"
done
echo "Installed release $release in $directory" >&2
