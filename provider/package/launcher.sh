#!/bin/sh
# Starts the provider of the version in this file's name. Lock files have the checksum of this file, so change it only with the version.
provider=${INFERADB_PROVIDER:-$HOME/.terraform.d/inferadb/${0##*/}}
if [ ! -x "$provider" ]; then
  # Terraform shows the standard output of a provider that does not start.
  echo "$provider is missing. Run 'make install', or correct INFERADB_PROVIDER."
  exit 1
fi
exec "$provider" "$@"
