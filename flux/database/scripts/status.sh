#!/usr/bin/env bash
# Writes the database's metrics and its cluster file into DIRECTORY.
# Usage: status.sh DIRECTORY
set -euo pipefail

cp "$FDB_CLUSTER_FILE" "$1/cluster-file.new"
mv "$1/cluster-file.new" "$1/cluster-file"

# fdbcli may print warnings before the document. If it prints none, the database counts as unavailable.
status=$(fdbcli --timeout 20 --exec 'status json' | sed -n '/^{/,/^}/p') || status=''
jq --raw-output --from-file "$(dirname "$0")/status.jq" <<<"${status:-"{}"}" >"$1/metrics.new"
mv "$1/metrics.new" "$1/metrics"

# `flux inferadb status` reads this line from the log.
jq --raw-input --raw-output --null-input '[inputs | select(startswith("#") | not) | sub(" "; "=")] | join(" ")' "$1/metrics"
