#!/usr/bin/env bash
# Builds a filesystem mirror with the provider, so that `terraform init` installs it beside providers from registries.
set -euo pipefail

usage() {
  cat <<'TEXT'
Puts the provider into a filesystem mirror and writes a CLI configuration that `terraform init` and `tofu init` install it from.

usage: scripts/mirror.sh [DIRECTORY]    default: .build/mirror

Prints the variable to export. Each build has another checksum. Add it to an existing .terraform.lock.hcl before you run `init` again:

  terraform providers lock -fs-mirror=DIRECTORY inferadb/inferadb

environment variables:
  INFERADB_PROVIDER  an existing provider binary to use instead of downloading or building one
  FROM, CLOUDS       see scripts/install.sh --help
TEXT
}

case ${1:-} in -h | --help) usage && exit ;; esac
mirror=${1:-$(dirname "$0")/../.build/mirror}
mkdir -p "$mirror"
mirror=$(cd "$mirror" && pwd)
cd "$(dirname "$0")/.."

provider=${INFERADB_PROVIDER:-}
if [ -z "$provider" ]; then
  scripts/install.sh "$mirror" terraform-provider-inferadb
  provider=$mirror/terraform-provider-inferadb
fi

version=$(sed -n '/^version = "/ { s/^[^"]*"\(.*\)"$/\1/p; q; }' Cargo.toml)
platform=$(scripts/platform.sh)

for registry in registry.terraform.io registry.opentofu.org; do
  package=$mirror/$registry/inferadb/inferadb/$version/$platform
  binary=$package/terraform-provider-inferadb_v$version
  mkdir -p "$package"
  # Replace the file instead of overwriting it: the old one may be running.
  cp "$provider" "$binary.new"
  mv -f "$binary.new" "$binary"
done

# An address without a host means the default registry of whichever tool reads the file.
cat >"$mirror/cli.tfrc" <<TEXT
provider_installation {
  filesystem_mirror {
    path    = "$mirror"
    include = ["inferadb/inferadb"]
  }
  direct {
    exclude = ["inferadb/inferadb"]
  }
}
TEXT

printf 'export TF_CLI_CONFIG_FILE=%q\n' "$mirror/cli.tfrc"
