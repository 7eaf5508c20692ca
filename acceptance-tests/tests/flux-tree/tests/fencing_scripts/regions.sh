# shellcheck shell=bash disable=SC2153,SC2154,SC2317,SC2329
# Plays the clock, the network and the pods of the regions in the current folder. `second` is the true time, and `skew` is added.
set -euo pipefail
export work=$PWD second=0 skew=0 public='' restore=running
export PUBLIC_URL=public/healthz EPOCH_URL=own/epoch DATABASE_URL=own/database INTERNET_URLS=internet

date() { echo $((1800000000000 + (second + skew) * 1000)); }
getent() { :; }
timeout() { "${@:2}"; }
fdbdr() { echo 'No previous backups found.'; }
fdbrestore() { echo "Tag: restore-1  UID: 1  State: $restore  Blocks: 10/10"; }

tell() { # REGION CLAIM
  printf 'GET /epoch HTTP/1.1\r\nInferadb-Epoch: %s\r\n\r\n' "$2" | bash "$scripts/exchange-epochs.sh" "$work/$1/epochs" | tail -n 1
}

# Unless `public` names a region, DNS prefers nyc1, as Route 53 does.
curl() {
  local server=$public region claim=${*: -2:1}
  for region in nyc1 sfo1; do
    if [[ -z $server && -e $work/$region/state && $(<"$work/$region/state") == open ]]; then server=$region; fi
  done
  case ${*: -1} in
    own/database) cat "$work/$REGION/database" ;;
    own/epoch) tell "$REGION" "${claim#* }" ;;
    public/epoch) tell "$server" "${claim#* }" ;;
    *) if [ -n "$server" ]; then printf 'HTTP/2 200\ninferadb-region: %s\n' "$server"; else echo 'HTTP/2 503'; fi ;;
  esac
}
export -f date getent timeout fdbdr fdbrestore tell curl

pod() { REGION=$1 FDB_CLUSTER_FILE=$work/$1/local.cluster bash "$scripts/$2.sh" "${@:3}"; } # REGION SCRIPT [ARGUMENT...]
heartbeat() { pod "$1" heartbeat "$work/$1" "$work/$1/epochs"; }
gate() { pod "$1" region-gate "$work/$1"; }
round() { for region; do heartbeat "$region" && gate "$region"; done; }
agents() { cp "$2/local.cluster" "$1/remote.cluster" && pod "$1" standby "$work/$1"; } # REGION ACTIVE_REGION
guarded() { pod "$1" guarded Step "$1/local.cluster" "${@:2}"; }
