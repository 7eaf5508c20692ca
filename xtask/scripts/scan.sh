#!/usr/bin/env bash
# Scans with Trivy, and fails if anything has a critical or high vulnerability with a fix, or if the repository contains a secret.
# .trivyignore.yaml lists the accepted findings.
# Usage: scan.sh OBJECTS, the output of `flux inferadb build`
set -euo pipefail
cd "$(dirname "$0")/../.."

options=(--quiet --severity 'CRITICAL,HIGH' --ignore-unfixed --ignorefile .trivyignore.yaml --exit-code 1)
failed=()

reason_to_skip() { # IMAGE
  case $1 in
    ghcr.io/inferadb/engine:* | ghcr.io/inferadb/control:* | ghcr.io/inferadb/dashboard:*) echo 'InferaDB has not published it' ;;
    fluxcd/source-controller) echo 'flux-operator adds the registry and the version in the cluster' ;;
  esac
}

# The programs under acceptance-tests are not released.
trivy filesystem "${options[@]}" --scanners vuln,secret --skip-dirs target,.build,acceptance-tests . || failed+=('the repository')

# Whatever the value looks like: Trivy fails for one that is no image.
images=$(sed -nE "s/^ *(- )?(image|imageName|reference): +[\"']?([^\"' #][^\"' ]*).*/\3/p" "$1" | sort -u)
[ -n "$images" ] || { echo "error: $1 contains no image" >&2 && exit 1; }
while read -r image <&3; do
  reason=$(reason_to_skip "$image")
  if [ -n "$reason" ]; then
    echo "Not scanned: $image, because $reason."
  else
    echo "Scanning $image"
    trivy image "${options[@]}" --scanners vuln "$image" || failed+=("$image")
  fi
done 3<<<"$images"
echo 'Not scanned: images that only an operator or an argument names, such as those of Flux and Envoy. The component "scans" covers them.'

if [ ${#failed[@]} -gt 0 ]; then
  printf 'error: Trivy has findings for %s, or could not scan it\n' "${failed[@]}" >&2
  echo 'Update the version, or accept the finding in .trivyignore.yaml.' >&2
  exit 1
fi
