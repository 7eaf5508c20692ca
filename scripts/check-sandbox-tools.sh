#!/usr/bin/env bash
# Checks for the programs that the sandbox of a cloud needs. It is no part of xtask, which takes a minute to compile.
set -euo pipefail
cloud=$1

fail() {
  echo "error: $*" >&2
  exit 1
}

has() { command -v "$1" >/dev/null; }

case $cloud in
  aws | digitalocean | gcp) ;;
  *) fail "\`$cloud\` is not supported. Set CLOUD to aws, digitalocean or gcp." ;;
esac
has cargo || fail 'cargo is missing from PATH. Install Rust: https://rustup.rs'
has cc || fail 'cc is missing from PATH. Install a C compiler, such as GCC or Clang.'
[ "$cloud" != aws ] || has python3 || fail 'python3 is missing from PATH. Install Python 3.10 or later.'
[ -n "${TF_BIN:-}" ] || has terraform || has tofu || has .build/bin/tofu ||
  fail 'neither terraform nor tofu is on PATH. Install one:' \
    'https://developer.hashicorp.com/terraform/install or https://opentofu.org/docs/intro/install/'
