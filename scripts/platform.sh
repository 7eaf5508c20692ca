#!/usr/bin/env bash
# Prints this machine's platform as Terraform names it, such as linux_amd64.
set -euo pipefail
case $(uname -s) in Darwin) os=darwin ;; *) os=linux ;; esac
case $(uname -m) in arm64 | aarch64) arch=arm64 ;; *) arch=amd64 ;; esac
echo "${os}_$arch"
