#!/usr/bin/env bash
# Gives a new database its identity, locks one that has heard of a higher epoch, and commits the heartbeat. Writes what clients
# would find into DIRECTORY/database:
#
#   available    it answers reads
#   unconfirmed  it answers reads, but its standbys are silent and may have been promoted
#   locked       clients must not use it
#   unavailable  it has not answered for 30 seconds
#
# It shares the folder EPOCHS with exchange-epochs.sh. Usage: heartbeat.sh DIRECTORY EPOCHS
set -euo pipefail
# shellcheck source=flux/database/scripts/fencing.sh
source "$(dirname "$0")/fencing.sh"
state=$1/database failing=$1/.failing-since epochs=$2

declare -A keys
started=$(now)
if ! read_keys keys "$FDB_CLUSTER_FILE" region stamp secret lock fence restored operation finish standby; then
  # A recovery takes seconds, and must not take the region out of DNS.
  [ -e "$failing" ] || publish "$failing" "$started"
  [ $(($(now) - $(<"$failing"))) -lt 30000 ] || publish "$state" unavailable
  exit 0
fi
[ ! -e "$failing" ] || rm "$failing"
stamp=${keys[stamp]}

missing=()
[ "${keys[region]}" = "$REGION" ] || missing+=("region=$REGION")
if [[ -z ${keys[lock]} && -z ${keys[operation]} ]]; then
  [ -n "$stamp" ] || missing+=("stamp=$(openssl rand -hex 8).0.$REGION")
  [ -n "${keys[secret]}" ] || missing+=("secret=$(openssl rand -hex 32)")
fi
if [ ${#missing[@]} -gt 0 ]; then
  transact "$FDB_CLUSTER_FILE" keys "${missing[@]}"
  exit
fi

if is_busy "${keys[operation]}" || [ -n "${keys[restored]}" ]; then
  publish "$state" locked
  rm -f "$epochs/own"
  [[ -z ${keys[finish]} || -n ${keys[lock]} ]] || exec bash "$(dirname "$0")/finish-restore.sh"
  exit 0
fi
own="$stamp ${keys[secret]}"
[[ -e $epochs/own && $(<"$epochs/own") == "$own" ]] || publish "$epochs/own" "$own"

newer=${keys[fence]}
for file in "$epochs"/heard-*; do
  if ! is_fenced "$stamp" "$newer" && is_older "$stamp" "${file##*/heard-}"; then newer=${file##*/heard-}; fi
done
if is_fenced "$stamp" "$newer"; then
  # First, because a database that cannot commit the lock may still answer reads.
  publish "$state" locked
  [[ -n ${keys[lock]} && $newer == "${keys[fence]}" ]] || fence "$FDB_CLUSTER_FILE" keys "$newer"
  exit 0
fi

# A copy that somebody has unlocked must not accept writes in the epoch of another region.
if [[ -n ${keys[lock]} || ${stamp##*.} != "$REGION" ]]; then
  publish "$state" locked
  # Whoever unlocks it decides that it is the active one.
  [ -z "${keys[standby]}" ] || as_admin "clear $standby_key" >/dev/null
  exit 0
elif [[ ${keys[standby]} =~ ^[0-9]+$ && $((started - keys[standby])) -gt 25000 ]]; then
  publish "$state" unconfirmed
else
  publish "$state" available
fi

# As a client, so that it fails if the database has just been locked.
[ -n "${keys[operation]}" ] ||
  fdbcli --timeout 10 --exec "writemode on; begin; $(write_commands "heartbeat=$started" "version=${keys[now]}")" >/dev/null
