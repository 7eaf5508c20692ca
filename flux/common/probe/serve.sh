#!/usr/bin/env bash
# Answers one HTTP request on standard input: Prometheus' scrape, or Flagger's webhook. ncat runs it for each connection.
set -uo pipefail
export LC_ALL=C # lengths in bytes

read -r -t 5 method path _ || exit 0
length=0
while read -r -t 5 header && [ -n "${header%$'\r'}" ]; do
  if [[ ${header,,} =~ ^content-length:\ *([0-9]{1,4}) ]]; then length=${BASH_REMATCH[1]}; fi
done

status='200 OK' body=''
case "$method $path" in
  'GET /metrics') [ ! -e metrics ] || body=$(<metrics)$'\n' ;;
  'POST /canary')
    read -r -t 5 -N "$length" payload
    name=$(jq --raw-output .name <<<"$payload")
    body=$(timeout 40 bash "$(dirname "$0")/canary.sh" "${name#inferadb-}" </dev/null) || status='412 Precondition Failed'
    ;;
  *) status='404 Not Found' ;;
esac
printf 'HTTP/1.1 %s\r\nContent-Type: text/plain; version=0.0.4\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s' \
  "$status" "${#body}" "$body"
