#!/usr/bin/env bash
# Asks the registries whether each image exists for amd64 and arm64. Needs skopeo and jq.
# Usage: check-architectures.sh OBJECTS, the output of `flux inferadb build`
set -euo pipefail

# skopeo refuses a tag beside a digest.
images=$(sed -nE "s/^ *(- )?image: [\"']?([a-z0-9][^\"' ]*)[\"']?\$/\2/p" "$1" | sed -E 's/:[^:/@]+@/@/' | sort -u)
[ -n "$images" ] || { echo "error: $1 contains no image" >&2 && exit 1; }

failed=()
for image in $images; do
  # They run on no Graviton node, and `flux inferadb bootstrap` checks them.
  [[ ! $image =~ /(engine|control|dashboard)[:@] ]] || continue
  # DigitalOcean has no droplets with arm64.
  [[ $image != docker.io/digitalocean/* ]] || continue
  for wanted in amd64 arm64; do
    # For an image without an index, skopeo succeeds with whichever architecture it has.
    if actual=$(skopeo --command-timeout 2m --override-os linux --override-arch "$wanted" inspect --retry-times 3 --config \
      "docker://$image" | jq -r .architecture) && [ "$actual" = "$wanted" ]; then
      echo "$wanted $image"
    else
      failed+=("$image" "$wanted")
    fi
  done
done

if [ ${#failed[@]} -gt 0 ]; then
  printf 'error: %s does not exist for %s, or could not be read\n' "${failed[@]}" >&2
  echo 'Choose another version, or other machine types: docs/reference/cost-estimation.md#graviton' >&2
  exit 1
fi
