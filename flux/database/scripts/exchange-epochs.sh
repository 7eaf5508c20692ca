#!/usr/bin/env bash
# Answers one HTTP request, whose header `inferadb-epoch` can have the signed stamp of another region. Notes a higher epoch for
# heartbeat.sh. Answers with the own signed stamp, and whether the other one is `newer`, `older` or `unknown`.
#
# Anybody on the internet can send the request, so its container has no certificate for the database.
# Usage: exchange-epochs.sh EPOCHS
set -euo pipefail
# shellcheck source=flux/database/scripts/fencing.sh
source "$(dirname "$0")/fencing.sh"

respond() { # STATUS BODY
  printf 'HTTP/1.1 %s\r\nContent-Type: text/plain\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s' "$1" "${#2}" "$2"
  exit 0
}

claim=''
for ((count = 0; count < 200; count++)); do
  read -r -t 2 -n 8192 line || exit 0
  line=${line%$'\r'}
  [ -n "$line" ] || break
  if [[ ${line,,} =~ ^inferadb-epoch:\ *($stamp_pattern\.[0-9a-f]{64})$ ]]; then claim=${BASH_REMATCH[1]}; fi
done

{ read -r stamp secret <"$1/own"; } 2>/dev/null || secret=''
[ -n "$secret" ] || respond '404 Not Found' ''

other=${claim%.*} verdict=unknown
if [[ -n $claim && $other != "$stamp" ]]; then
  # Both sides are signed again, so that the time of the comparison says nothing about the right signature.
  genuine=$(sign "$other" "$secret")
  expected=$(sign "$genuine" "$secret")
  actual=$(sign "$claim" "$secret")
  if [ "${actual##*.}" != "${expected##*.}" ]; then
    verdict=unknown
  elif is_older "$stamp" "$other"; then
    touch "$1/heard-$other"
    verdict=newer
  elif is_older "$other" "$stamp"; then
    verdict=older
  fi
fi
respond '200 OK' "$(sign "$stamp" "$secret") $verdict"
