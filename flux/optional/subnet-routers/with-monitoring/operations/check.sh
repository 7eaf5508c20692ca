#!/usr/bin/env bash
# Fails if a subnet router of this region is not connected to the tailnet, or if Tailscale does not say.
# Usage: check.sh OAUTH_DIRECTORY ENVIRONMENT REGION
set -euo pipefail

if [ ! -s "$1/client_secret" ]; then
  echo 'Not checked: there is no OAuth client. ExternalSecretNotSynced reports that.'
  exit 0
fi

api() { curl --silent --show-error --fail --max-time 20 "https://api.tailscale.com/api/v2/$1" "${@:2}"; }

header=$(api oauth/token --data-urlencode "client_id@$1/client_id" --data-urlencode "client_secret@$1/client_secret" |
  jq --exit-status --raw-output '"Authorization: Bearer \(.access_token | strings)"')
# A replaced router stays in the list, with the same host name as its successor.
routers=$(api tailnet/-/devices --header @- <<<"$header" | jq --raw-output --arg tag "tag:subnet-router-$2" --arg prefix "$2-$3-" '
  .devices | map(select(any(.tags[]?; . == $tag) and (.hostname | startswith($prefix)))) | group_by(.hostname)[]
  | "\(.[0].hostname) is \(if any(.connectedToControl == true) then "online" else "offline" end)"')
echo "${routers:-This region has no subnet routers.}"
[[ $routers != *' is offline'* ]]
