#!/usr/bin/env bash
# Installs the programs of the action for the later steps of a job, on Linux.
set -euo pipefail

# Those of Flux. A runner may have others, which render differently.
kustomize_version=5.8.1
helm_version=4.2.4

scripts=$(realpath "$(dirname "$0")/../../../scripts")
bin=$RUNNER_TEMP/flux-diff
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$bin"
cd "$work"
arch=$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')

download() { # URL FILE
  curl --fail --silent --show-error --location --proto-redir =https --retry 3 --max-time 900 --output "$2" "$1"
}

unpack() { # URL ARCHIVE CHECKSUMS PROGRAM
  download "$1/$2" "$2"
  download "$1/$3" checksums
  if ! awk -v name="$2" '$2 == name' checksums | sha256sum --check --quiet; then
    echo "error: $2 does not have its published checksum. Run the job again." >&2
    exit 1
  fi
  tar -xzf "$2"
  install "$4" "$bin"
}

unpack "https://github.com/kubernetes-sigs/kustomize/releases/download/kustomize%2Fv$kustomize_version" \
  "kustomize_v${kustomize_version}_linux_$arch.tar.gz" checksums.txt kustomize
archive=helm-v$helm_version-linux-$arch.tar.gz
unpack https://get.helm.sh "$archive" "$archive.sha256sum" "linux-$arch/helm"

# The signed release of this checkout's version, or a build if there is none.
command -v flux-inferadb >/dev/null || bash "$scripts/install.sh" "$bin"
echo "$bin" >>"$GITHUB_PATH"
