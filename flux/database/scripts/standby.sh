#!/usr/bin/env bash
# Compares the two databases of the DR agents, which mutual TLS authenticates. Locks the one with old data, and decides which
# agents may run. Usage: standby.sh DIRECTORY
set -euo pipefail
# shellcheck source=flux/database/scripts/fencing.sh
source "$(dirname "$0")/fencing.sh"
cd "$1"

declare -A own other
names=(region stamp lock fence source seal restored operation)
checked=$(now)
read_keys own local.cluster "${names[@]}" recovery replication_id
read_keys other remote.cluster "${names[@]}"

# DR tasks do not name their source: an agent would continue a copy from any database. It only runs while its file has content.
allow() { # FILE CONDITION...
  if "${@:2}"; then publish "$1" "$(<remote.cluster)"; else : >"$1"; fi
}
# A switch to a third region is about to copy into the source. Until the next check, that would pass through to this copy, which
# would then have the new stamp without following its region. A promotion copies nothing into the source, and seals it.
is_switching_away() {
  [[ -n ${other[lock]} && -z ${other[seal]} && -n ${other[source]} && ${other[source]##*.} != "${own[region]}" ]]
}
is_source() {
  [[ -n ${own[source]} && ${own[source]} == "${other[stamp]}" && ${other[stamp]##*.} == "${other[region]}" ]] &&
    [ -z "${other[restored]}" ] && ! is_busy "${other[operation]}" && ! is_switching_away
}
# Only the region that a switch has announced feeds the old one. A third region must not.
is_successor() {
  [[ -n ${other[source]} && ${other[source]##*.} == "${own[region]}" ]] &&
    { is_source || [ "${other[source]}" = "${own[stamp]}" ]; }
}
allow source.cluster is_source
allow destination.cluster is_successor
# dr-agent.sh stops the agents unless this is recent.
publish checked "$checked"

if is_busy "${own[operation]}" || is_busy "${other[operation]}"; then exit 0; fi
if yields_to "${own[stamp]}" "${other[stamp]}" && [ -z "${other[restored]}" ]; then
  is_fenced "${own[stamp]}" "${own[fence]}" || fence local.cluster own "${other[stamp]}"
elif yields_to "${other[stamp]}" "${own[stamp]}" && [ -z "${own[restored]}" ]; then
  is_fenced "${other[stamp]}" "${other[fence]}" || fence remote.cluster other "${own[stamp]}"
fi

is_source || exit 0
[[ -n ${own[lock]} && -z ${other[lock]} && -n ${own[replication_id]} ]] || exit 0
! is_fenced "${own[stamp]}" "${own[fence]}" || exit 0
# A removed standby can get new commits after a gap. It must not look current.
[[ $(as_admin "$list_copies" remote.cluster | listed_keys)$'\n' == *"${own[replication_id]}"$'\n'* ]] || exit 0

# `standby` says that this region has not been promoted. The echo comes back with the replication: the copy then has all commits
# before this version of its own database, which needs no clock to tell its age.
writes=$(write_commands "standby=$checked" "echo-${own[region]}=${own[now]}.$checked.$(checksum "${own[recovery]}")")
fdbcli -C remote.cluster --timeout 10 --exec "option on ACCESS_SYSTEM_KEYS; writemode on; begin; $writes" >/dev/null
