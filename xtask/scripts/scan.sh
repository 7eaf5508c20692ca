#!/usr/bin/env bash
# Scans with Trivy, and fails if anything has a critical or high vulnerability with a fix, or if the repository contains a secret.
# Usage: scan.sh OBJECTS, the output of `flux inferadb build`
set -euo pipefail
cd "$(dirname "$0")/../.."

options=(--quiet --severity 'CRITICAL,HIGH' --ignore-unfixed --exit-code 1)
failed=()

# The programs under acceptance-tests are not released.
trivy filesystem "${options[@]}" --scanners vuln,secret --skip-dirs target,.build,acceptance-tests . || failed+=('the repository')

images=$(sed -nE 's/^ *(- )?image: "?([a-z0-9.-]+\/[^" ]+:[^" ]+)"?$/\2/p' "$1" | sort -u)
[ -n "$images" ] || { echo "error: $1 contains no image" >&2 && exit 1; }
for image in $images; do
  trivy image "${options[@]}" --scanners vuln "$image" || failed+=("$image")
done

if [ ${#failed[@]} -gt 0 ]; then
  printf 'error: Trivy has findings for %s, or could not scan it\n' "${failed[@]}" >&2
  exit 1
fi
