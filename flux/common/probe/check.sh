#!/usr/bin/env bash
# Checks control and the engine once, and writes the file `metrics`.
set -uo pipefail
# shellcheck source=flux/common/probe/client.sh
source "$(dirname "$0")/client.sh"

successes='' failures=''
report() { # SERVICE EXIT_CODE
  successes+="inferadb_probe_success{service=\"$1\"} $(($2 == 0))"$'\n'
  [ "$2" != 0 ] || return 0
  failures+="inferadb_probe_failure{service=\"$1\",hop=\"$hop\"} 1"$'\n'
  echo "The check of $1 fails at the hop \"$hop\": $problem"
}

if trust_gateway; then
  check_control
  report control $?
  # An expired token would blame the engine for an outage of control.
  if has_token 280; then
    check_engine
    report engine $?
  fi
else
  report control 1
  report engine 1
fi

printf '# TYPE inferadb_probe_%s gauge\n%s' success "$successes" failure "$failures" \
  timestamp_seconds "inferadb_probe_timestamp_seconds $(date +%s)"$'\n' >metrics.new
mv metrics.new metrics
