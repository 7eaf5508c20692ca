#!/usr/bin/env bash
# Writes `open` or `closed` into DIRECTORY/state. The gate is closed while another region answers the public health check: that
# region has been promoted, even if this one has not fetched the commit yet. Without the internet, the state stays as it is, or
# missing. Usage: region-gate.sh DIRECTORY
set -euo pipefail
directory=$1

publish() { # STATE REASON
  [ "$(cat "$directory/state" 2>/dev/null)" = "$1" ] || echo "The gate is $1: $2."
  echo "$1" >"$directory/state.new"
  mv "$directory/state.new" "$directory/state"
  printf '# TYPE region_gate_open gauge\nregion_gate_open %d\n' "$([ "$1" = open ] && echo 1 || echo 0)" >"$directory/metrics.new"
  mv "$directory/metrics.new" "$directory/metrics"
  exit 0
}

[ -n "${PUBLIC_URL:-}" ] || publish open 'there is no public name'

request=(curl --silent --max-time 4 --output /dev/null --dump-header -)
[ "${VERIFY_CERTIFICATE:-true}" = true ] || request+=(--insecure)

# A short failure of the other region must not open the gate, so it counts the checks since that region last answered.
failures=$(cat "$directory/.failures" 2>/dev/null || echo 999)
headers=$("${request[@]}" "$PUBLIC_URL" | tr -d '\r') || headers=''
read -r _ code _ <<<"$headers"
server=$(sed -n 's/^inferadb-region: *//Ip' <<<"$headers")
if [[ $code == 200 && -n $server && $server != "$REGION" ]]; then
  echo 0 >"$directory/.failures"
  publish closed "$server serves $PUBLIC_URL"
fi

if [ -z "$headers" ]; then
  reachable=false
  for url in $INTERNET_URLS; do
    if "${request[@]}" "$url" >/dev/null; then reachable=true && break; fi
  done
  # A new gate must not say `closed` here: a failed NAT gateway or DNS server would then make all ready clients unready.
  $reachable || { echo 'The internet is unreachable.' && exit 0; }
fi

echo $((failures + 1)) >"$directory/.failures"
[ $((failures + 1)) -ge "${FAILURES_TO_OPEN:-12}" ] || publish closed 'another region has just served the public name'
publish open "no other region serves $PUBLIC_URL"
