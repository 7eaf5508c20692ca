#!/usr/bin/env bash
# Builds or pushes an image. They are separate, so that no build script runs with the registry's credentials.
# Usage: image.sh build FOLDER | push FOLDER IMAGE..., where FOLDER has the Dockerfile
set -euo pipefail
cd "$(dirname "$0")/../.."

# For $ARCHITECTURE, or else for the processor of the Docker engine.
build() {
  local architecture=${ARCHITECTURE:-$(docker version --format '{{.Server.Arch}}')}
  # With provenance, the image would be an index, which `docker manifest` cannot include.
  docker build --provenance=false --platform "linux/$architecture" --file "$folder/Dockerfile" --tag "$name:$architecture" .
  mkdir -p "$archives"
  docker save --output "$archives/$architecture.tar" "$name:$architecture"
}

# With all architectures that were built.
push() { # IMAGE
  local archive architecture parts=()
  for archive in "$archives"/*.tar; do
    architecture=$(basename "$archive" .tar)
    docker load --input "$archive"
    docker tag "$name:$architecture" "$1-$architecture"
    docker push "$1-$architecture"
    parts+=("$1-$architecture")
  done
  docker manifest create --amend "$1" "${parts[@]}"
  docker manifest push --purge "$1"
}

folder=${2:-}
name=${folder##*/}
archives=.build/images/$name
if [[ $# -eq 2 && $1 == build ]]; then
  build
elif [[ $# -gt 2 && $1 == push ]]; then
  for image in "${@:3}"; do push "$image"; done
else
  echo 'usage: image.sh build FOLDER | push FOLDER IMAGE...' >&2
  exit 2
fi
