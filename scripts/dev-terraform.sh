# shellcheck shell=bash
# Shared by dev-up.sh and dev-down.sh, which source it from the repository's root. `dev_terraform` runs Terraform or OpenTofu in
# terraform/environments/dev with this checkout's provider, whose path `dev_provider` prints. `$dev` is the directory for
# generated files.

dev=$PWD/.build/dev
mkdir -p "$dev"

dev_tool=${TF_BIN:-}
for candidate in terraform tofu "$PWD/.build/bin/tofu"; do
  [ -n "$dev_tool" ] || dev_tool=$(command -v "$candidate" || true)
done
if [ -z "$dev_tool" ]; then
  echo "missing: Terraform or OpenTofu (https://developer.hashicorp.com/terraform/install, https://opentofu.org/docs/intro/install/)" >&2
  exit 1
fi

# If the caller has a CLI configuration, it says where the provider comes from.
if [ -z "${TF_CLI_CONFIG_FILE:-}" ]; then
  cargo xtask preflight
  echo "Building the provider"
  cargo build --quiet --locked --package terraform-provider-inferadb
  export TF_CLI_CONFIG_FILE=$dev/cli.tfrc
  cat >"$TF_CLI_CONFIG_FILE" <<TEXT
disable_checkpoint = true
provider_installation {
  dev_overrides {
    "inferadb/inferadb" = "$PWD/target/debug"
  }
}
TEXT
fi

dev_terraform() {
  TF_IN_AUTOMATION=1 "$dev_tool" -chdir=terraform/environments/dev "$@"
}

# The directory is in the CLI configuration, unless `terraform init` has installed the provider.
dev_provider() {
  local directory
  directory=$(sed -n 's|^ *"inferadb/inferadb" *= *"\(.*\)"$|\1|p' "$TF_CLI_CONFIG_FILE")
  if [ -n "$directory" ]; then
    echo "$directory/terraform-provider-inferadb"
  else
    find -L terraform/environments/dev/.terraform/providers -name 'terraform-provider-inferadb*' -type f
  fi
}
