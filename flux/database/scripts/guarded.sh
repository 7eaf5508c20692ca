#!/usr/bin/env bash
# Takes a step of `flux inferadb`, if the database is still as it was observed. Exits with 75 if not.
#
# Usage: guarded.sh STEP CLUSTER_FILE NAME=VALUE... [--before VERSION] --commit CHANGE...
#        guarded.sh STEP CLUSTER_FILE NAME=VALUE... --run PROGRAM [ARGUMENT...]
set -euo pipefail
# shellcheck source=flux/database/scripts/fencing.sh
source "$(dirname "$0")/fencing.sh"
step=$1 file=$2
shift 2

declare -A expected current
while [[ $1 != --* ]]; do
  expected[${1%%=*}]=${1#*=}
  shift
done
if [ "$1" = --before ]; then
  export BEFORE_VERSION=$2
  shift 2
fi
if [ "$1" = --commit ]; then
  transact "$file" expected "${@:2}"
  exit
fi

# FoundationDB's programs have transactions of their own, and outlive the plugin. So they end when somebody takes the lease.
transact "$file" expected
"${@:2}" &
program=$!
while sleep "${CHECK_SECONDS:-2}"; do
  if read_keys current "$file" lease && [ "${current[lease]}" != "${expected[lease]}" ]; then kill "$program"; fi
done >/dev/null 2>&1 &
watcher=$!
trap 'kill "$program" "$watcher" 2>/dev/null || true' EXIT
code=0
wait "$program" || code=$?
if [ "$code" -eq 143 ]; then
  echo "$step was stopped." >&2
  exit "$has_changed"
fi
exit "$code"
