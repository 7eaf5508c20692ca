#!/usr/bin/env bash
# Writes the database's metrics and its cluster file into DIRECTORY.
# Usage: status.sh DIRECTORY
set -euo pipefail
# shellcheck source=flux/database/scripts/fencing.sh
source "$(dirname "$0")/fencing.sh"

publish "$1/cluster-file" "$(<"$FDB_CLUSTER_FILE")"

# fdbcli may print warnings before the document. If it prints none, the database counts as unavailable.
status=$(fdbcli --timeout 20 --exec 'status json' | sed -n '/^{/,/^}/p') || status=''
declare -A keys
if read_keys keys "$FDB_CLUSTER_FILE" heartbeat stamp fence 2>/dev/null; then
  export HEARTBEAT=${keys[heartbeat]} STAMP=${keys[stamp]} FENCED=0
  if is_fenced "$STAMP" "${keys[fence]}"; then FENCED=1; fi
fi
if expiry=$(openssl x509 -enddate -noout -in "${FDB_TLS_CA_FILE:-}" 2>/dev/null); then
  CA_EXPIRY=$(date --date "${expiry#*=}" +%s) && export CA_EXPIRY
fi
metrics=$(jq --raw-output --from-file "$(dirname "$0")/status.jq" <<<"${status:-"{}"}")
publish "$1/metrics" "$metrics"

# `flux inferadb status` reads this line from the log.
grep -v '^#' <<<"$metrics" | tr ' ' = | paste -s -d ' ' -
