#!/usr/bin/env bash
# Checks that the programs of `cargo xtask release build` start on this Linux machine. No test runs programs that are linked like them.
set -euo pipefail
cd .build/programs/linux_*

./flux-inferadb --version
# Without Terraform, the provider prints its usage and exits with 1. A crash has another status.
./terraform-provider-inferadb || (($? == 1))
