#!/usr/bin/env bash
# Prints what `flux inferadb` needs to know about a database, as JSON. It prints neither the secret nor a key of a client.
# Usage: state.sh CLUSTER_FILE REGION
set -euo pipefail
# shellcheck source=flux/database/scripts/fencing.sh
source "$(dirname "$0")/fencing.sh"

names=(region stamp lock fence source ceiling restored operation details lease renewed heartbeat version seal finish outcome
  unreported standby)
declare -A keys
all_names=("${names[@]}" replication_id recovery "echo-$2")
list_data='getrangekeys "" inferadb-deploy/ 1; getrangekeys inferadb-deploy0 \xff 1'
# First, so that the guard of the next step notices any command that changes the replication.
output=$(as_admin "$(read_commands "${all_names[@]}"); $list_copies; $list_data" "$1")
time=$(now)

# fdbcli repeats each command before its answer, and escapes the line breaks in keys and values.
next_range=$'\n>>> getrangekeys '
parse_keys keys "${output%%"$next_range"*}" "${all_names[@]}"
ranges=${output#*"$next_range"}
copies=$(listed_keys <<<"${ranges%%"$next_range"*}")
data=${ranges#*"$next_range"}
[[ $data == *'Range limited to'*'Range limited to'* ]]
if [[ $data == *$'\n`'* ]]; then is_empty=false; else is_empty=true; fi
# It only needs the source for the lag, and would hang without it.
replication=$(fdbdr status -s "$1" -d "$1")

# The version stands still while the database is down, so an echo only counts until the next recovery. The clock can only add.
age=null
IFS=. read -r echo_version echo_time echo_recovery <<<"${keys[echo-$2]}"
if [[ $echo_version.$echo_time =~ ^[0-9]+\.[0-9]+$ && $echo_recovery == "$(checksum "${keys[recovery]}")" ]]; then
  by_version=$(((keys[now] - echo_version) / 1000)) by_clock=$((time - echo_time))
  [ "$by_version" -lt 0 ] || age=$((by_version > by_clock ? by_version : by_clock))
fi

pairs=()
for name in "${names[@]}"; do pairs+=("$name=${keys[$name]}"); done
# The version is a string, because jq rounds large numbers.
jq --null-input --compact-output --arg version "${keys[now]}" --argjson time "$time" --argjson isEmpty "$is_empty" \
  --argjson age "$age" --arg replicationId "${keys[replication_id]}" --arg copies "$copies" --arg replication "${replication%%$'\n'*}" \
  '$ARGS.named + {keys: ($ARGS.positional | map(split("=") | {(.[0]): (.[1:] | join("="))}) | add)}' --args "${pairs[@]}"
