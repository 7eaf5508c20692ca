#!/usr/bin/env bash
# Sends requests to the new version of a service. Fails, and prints why, unless all succeed and nine in ten are fast.
# Usage: canary.sh SERVICE
set -uo pipefail
# shellcheck source=flux/common/probe/client.sh
source "$(dirname "$0")/client.sh"
canary=$1
count=50 # below the gateway's limit for a second, and twice what `success-percentage` needs

# In a copy of the account, so that a bad version cannot make the probe forget it.
original=$PWD
copy=$(mktemp -d) || exit
cp -p user session organization vault client certificate token "$copy" 2>/dev/null
cd "$copy" || exit
clean_up() {
  [ "$(cat user 2>/dev/null)" = "$(cat "$original/user" 2>/dev/null)" ] || delete_account
  rm -r "$copy"
}
trap clean_up EXIT

load() { # MILLISECONDS PATH CURL_ARGUMENT...
  local targets=() good=0 slow=0 code seconds
  for _ in $(seq "$count"); do targets+=(--output /dev/null "https://$PUBLIC_NAME$2"); done
  # Standard error is not buffered, so the first failure ends the run.
  while read -r code seconds; do
    [ "$code" = 200 ] || break
    good=$((good + 1))
    slow=$((slow + (10#${seconds/./} > $1 * 1000)))
    [ "$slow" -le $((count / 10)) ] || fail "$canary" "$slow of $good requests took more than $1 ms" || return
  done < <(send "$canary" --no-show-error --fail --fail-early --write-out '%{stderr}%{http_code} %{time_total}\n' \
    "${@:3}" "${targets[@]}" 2>&1)
  [ "$good" = "$count" ] || fail "$canary" "request $((good + 1)) to $2 answered ${code:-nothing}"
}

# Each needs as little as possible of the other services, so that their outage does not block a fix.
check() {
  trust_gateway || return
  case $canary in
    engine) { has_token 240 || check_control; } && check_engine && load 200 /access/v1/evaluation --data "$evaluation" ;;
    control) rm -f token && check_control && load 1000 "$(vault_path)" ;;
    dashboard) load 1000 /login ;;
    *) fail probe 'it has no check for this service' ;;
  esac
}

if ! check; then
  echo "The new version of $canary fails at the hop \"$hop\": $problem"
  exit 1
fi
