#!/usr/bin/env bash
# Builds and pushes the stand-in's image. They are separate, so that no build script runs with the registry's credentials.
set -euo pipefail
cd "$(dirname "$0")/../../.."
archives=.build/stand-in

# For the processor of the Docker engine.
build() {
  local architecture
  architecture=$(docker version --format '{{.Server.Arch}}')
  # With provenance, the image would be an index, which `docker manifest` cannot include.
  docker build --provenance=false --file acceptance-tests/simulators/stand-in/Dockerfile --tag "stand-in:$architecture" .
  mkdir -p $archives
  docker save --output "$archives/$architecture.tar" "stand-in:$architecture"
}

# With all architectures that were built.
push() { # IMAGE
  local archive architecture parts=()
  for archive in "$archives"/*.tar; do
    architecture=$(basename "$archive" .tar)
    docker load --input "$archive"
    docker tag "stand-in:$architecture" "$1-$architecture"
    docker push "$1-$architecture"
    parts+=("$1-$architecture")
  done
  docker manifest create --amend "$1" "${parts[@]}"
  docker manifest push --purge "$1"
}

case "$# ${1:-}" in
  '1 build') build ;;
  '3 push') for service in engine control dashboard; do push "$2/$service:$3"; done ;;
  *)
    echo 'usage: image.sh build | push REGISTRY/PATH/stand-in TAG' >&2
    exit 2
    ;;
esac
