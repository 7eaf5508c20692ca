#!/usr/bin/env bash
# Writes `open` or `closed` into DIRECTORY/state. docs/operate/fencing.md has the rules. If it cannot decide, the state stays as it is, or
# missing. Usage: region-gate.sh DIRECTORY
set -euo pipefail
# shellcheck source=flux/database/scripts/database.sh
source "$(dirname "$0")/database.sh"
cd "$1"

decide() { # STATE REASON
  [ "$(cat .decision 2>/dev/null)" = "$*" ] || echo "The gate is $1: $2."
  echo "$*" >.decision
  publish state "$1"
  local open=0 outdated=0
  [ "$1" != open ] || open=1
  [ "${verdict:-}" != newer ] || outdated=1
  publish metrics "$(printf '# TYPE region_gate_%s gauge\nregion_gate_%s %d\n' open open $open outdated outdated $outdated)"
  exit 0
}

# The last time of each event is in a file.
record() { publish ".$1" "$(now)"; }
within() { [ -e ".$2" ] && [ $(($(now) - $(<".$2"))) -lt $(($1 * 1000)) ]; } # SECONDS EVENT

[ -n "${PUBLIC_URL:-}" ] || decide open 'there is no public name'

fetch=(curl --silent --max-time 4)
[ "${VERIFY_CERTIFICATE:-true}" = true ] || fetch+=(--insecure)
request=("${fetch[@]}" --output /dev/null --dump-header -)

headers=$("${request[@]}" "$PUBLIC_URL" | tr -d '\r') || headers=''
read -r _ code _ <<<"$headers"
server=$(sed -n 's/^inferadb-region: *//Ip' <<<"$headers")

# Both regions learn the other's epoch, whichever of them DNS prefers. The gate only carries the signed stamps.
exchange() { "${fetch[@]}" --fail --max-filesize 1024 --header "inferadb-epoch: ${2%% *}" "$1" | tr -cd 'a-z0-9. -'; } # URL ANSWER
is_new() { [[ $1 == *.0.* ]]; } # ANSWER
is_established() { [[ $1 == *.* ]] && ! is_new "$1"; }
own='' other='' verdict=unknown
if [[ -n $server && $server != "$REGION" ]] && own=$(exchange "$EPOCH_URL" none); then
  other=$(exchange "${PUBLIC_URL%/*}/epoch" "$own") && answer=$(exchange "$EPOCH_URL" "$other") && verdict=${answer#* }
fi
if [ "$verdict" = newer ]; then
  record other-region
  decide closed "$server has a higher epoch"
elif [[ $other == *."$server".* ]] && { [ "$verdict" = older ] || { is_new "$other" && is_established "$own"; }; }; then
  # That region locks itself now, or closes its gate once it sees this one. Yielding would leave its old or empty data in service.
  rm -f .other-region
elif [[ $code == 2?? && -n $server && $server != "$REGION" ]]; then
  record other-region
  is_new "$other" || touch .other-data
  decide closed "$server serves $PUBLIC_URL"
fi

# A new database cannot verify the epoch of other data, so nothing locks it. It must not take over when that data has an outage.
if [ -e .other-data ]; then
  is_established "$(exchange "$EPOCH_URL" none)" ||
    decide closed 'another region has served other data, and this database is new or does not answer'
  rm .other-data
fi

database=available
[ -z "${DATABASE_URL:-}" ] || database=$(curl --silent --fail --max-time 4 --connect-timeout 2 "$DATABASE_URL") || database=unknown
if [ "$database" = unavailable ]; then
  # One pod of fdb-status that is cut off must not take the region offline.
  host=${DATABASE_URL#*://}
  for address in $(getent ahostsv4 "${host%%[:/]*}" | cut -d ' ' -f 1 | sort -u); do
    answer=$(curl --silent --fail --max-time 2 --connect-to "::$address:" "$DATABASE_URL") || continue
    [ "$answer" = unavailable ] || database=$answer
  done
fi
if [[ $database == locked || $database == unavailable ]]; then
  record outage
  decide closed "the database is $database"
fi

if [ -z "$headers" ]; then
  reachable=false
  for url in $INTERNET_URLS; do
    if "${request[@]}" "$url" >/dev/null; then reachable=true && break; fi
  done
  # It must not say `closed` here: a failed NAT gateway or DNS server would then make all ready clients unready.
  $reachable || { echo 'The internet is unreachable.' && exit 0; }
fi

# The region may have been gone before the gate started, or while it was cut off.
within 60 online || record outage
record online

! within 60 other-region || decide closed 'another region has served the public name within the last minute'
if [ "$database" != available ] && within 300 outage; then
  reason='the standby has not confirmed that it was not promoted'
  # A new gate may only be a new pod in a region that serves.
  [ -e state ] || { echo "Waiting: $reason." && exit 0; }
  decide closed "$reason"
fi
rm -f .outage
decide open "no region with newer or unrelated data serves $PUBLIC_URL"
