#!/usr/bin/env bash
# Checks that tools are installed, and says how to install missing ones.
# Usage: need.sh rust python go terraform terraform-or-tofu …
# Backticks in messages are literal.
# shellcheck disable=SC2016
set -euo pipefail

code=0
missing() { # TOOL PURPOSE INSTRUCTIONS
  printf 'missing: %s\n  needed for: %s\n  install: %s\n' "$1" "$2" "$3" >&2
  code=1
}
has() { command -v "$1" >/dev/null 2>&1; }

for tool in "$@"; do
  case $tool in
    rust)
      has cargo || missing 'Rust (`cargo`)' 'building the provider' 'https://rustup.rs (`rust-toolchain.toml` selects the version)'
      has cc || missing 'a C compiler (`cc`)' 'building the TLS library' \
        'Debian and Ubuntu: `apt-get install build-essential`; Fedora: `dnf install gcc`; macOS: `xcode-select --install`'
      ;;
    python)
      if ! has python3; then
        missing 'Python 3.10 or later (`python3`)' 'moto, which simulates AWS in the sandbox' \
          'Debian and Ubuntu: `apt-get install python3 python3-venv`; others: https://www.python.org/downloads/'
      elif ! python3 -c 'import sys; sys.exit(sys.version_info < (3, 10))'; then
        missing "Python 3.10 or later (\`python3\` is $(python3 --version 2>&1))" 'moto, which simulates AWS in the sandbox' \
          'https://www.python.org/downloads/'
      elif ! python3 -c 'import venv, ensurepip' 2>/dev/null; then
        missing 'the Python module `venv`' 'installing moto into `.build`' 'Debian and Ubuntu: `apt-get install python3-venv`'
      fi
      ;;
    go)
      has go || missing 'Go 1.26 or later (`go`)' 'building OpenTofu and other programs that the tests use' 'https://go.dev/dl/'
      ;;
    trivy)
      has trivy || missing 'Trivy (`trivy`)' 'scanning, and listing dependencies' 'https://trivy.dev/docs/latest/getting-started/installation/'
      ;;
    terraform)
      has "${TERRAFORM:-terraform}" || missing 'Terraform (`terraform`)' 'the acceptance tests' \
        'https://developer.hashicorp.com/terraform/install, or set `TERRAFORM` to its path'
      ;;
    terraform-or-tofu)
      if [ -n "${TF_BIN:-}" ]; then
        has "$TF_BIN" || missing "\`$TF_BIN\`, which \`TF_BIN\` names" 'running the example' \
          'set `TF_BIN` to Terraform or OpenTofu, or unset it'
      elif ! has terraform && ! has tofu && [ ! -x .build/bin/tofu ]; then
        missing 'Terraform or OpenTofu (`terraform` or `tofu`)' 'running the example' \
          'https://developer.hashicorp.com/terraform/install or https://opentofu.org/docs/intro/install/, or run `make tofu` (needs Go)'
      fi
      ;;
    *)
      printf 'need.sh: unknown tool: `%s`\n' "$tool" >&2
      exit 2
      ;;
  esac
done
exit "$code"
