#!/usr/bin/env bash
# Fails if a program needs a newer C library than FoundationDB's image has. That is based on Rocky Linux 9.
# Usage: check-glibc.sh PROGRAM
set -euo pipefail
available=2.34

needed=$(readelf --version-info "$1" | grep --only-matching 'GLIBC_[0-9][0-9.]*' | cut -d _ -f 2 | sort --version-sort | tail -n 1)
if ! printf '%s\n' "$needed" "$available" | sort --version-sort --check=quiet; then
  echo "error: $1 needs glibc $needed, but FoundationDB's image has $available. Build it on Debian 12." >&2
  exit 1
fi
