#!/usr/bin/env bash
# Runs a load test against $BASE_URL, and compares it with its baseline: acceptance-tests/tests/load/README.md
# Usage: run.sh TEST
set -euo pipefail
cd "$(dirname "$0")/../../.."
name=${1:?Name a test of acceptance-tests/tests/load/k6, such as engine-check.}

mkdir -p .build/load-tests
summary=.build/load-tests/$name.json
raw=$(mktemp)
trap 'rm -f "$raw"' EXIT
status=0
k6 run --summary-export "$raw" "acceptance-tests/tests/load/k6/$name.js" || status=$?
# Only the metrics: the export also has the session and the token of the setup.
[ ! -s "$raw" ] || node --print 'JSON.stringify({ metrics: JSON.parse(fs.readFileSync(0)).metrics }, null, 2)' <"$raw" >"$summary"
[ "$status" = 0 ] || exit "$status"
node acceptance-tests/tests/load/compare.js "acceptance-tests/tests/load/baselines/$name.json" "$summary"
