#!/usr/bin/env bash
# Frees disk space and adds swap space on a runner. GitHub promises 14 GB of disk, and 8 GB of memory in private repositories.
set -euo pipefail

if [ "${RUNNER_ENVIRONMENT:-}" != github-hosted ]; then
  echo "This is not one of GitHub's runners. Nothing was changed."
  exit
fi

sudo rm -rf /usr/local/lib/android /usr/share/dotnet /usr/share/swift /usr/local/.ghcup /opt/hostedtoolcache/CodeQL

# One crate of the AWS SDK takes 8 GB to compile.
if (($(free --giga | awk '/^Mem:/ { print $2 }') < 12)); then
  sudo fallocate --length 6G /build.swap
  sudo chmod 600 /build.swap
  sudo mkswap /build.swap
  sudo swapon /build.swap
fi
