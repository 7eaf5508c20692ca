# shellcheck shell=bash disable=SC2034
# Stamps, and transactions that check before they write. docs/operate/fencing.md describes the keys.
# shellcheck source=flux/database/scripts/database.sh
source "$(dirname "${BASH_SOURCE[0]}")/database.sh"
export LC_ALL=C # regions are ordered by their bytes

stamp_pattern='([0-9a-f]{16})\.(0|[1-9][0-9]{0,9})\.([a-z0-9-]{1,32})'
# The exit code of a transaction that has found other values than expected.
has_changed=75
# FoundationDB reads a version of 10 bytes and an ID of 16 from a lock (`lockDatabase` in fdbclient/ManagementAPI.actor.cpp).
own_lock=0000000000inferadb-fencing
# Each copy for which a database keeps mutations has a key here, which ends with its `replication_id`.
copies_prefix='\xff\x02/sharedLogRangesConfig/backupLatestVersions/'
list_copies="getrangekeys $copies_prefix ${copies_prefix%/}0 100"

# Sets `key`. The heartbeat runs every second, so this avoids a subshell.
find_key() { # NAME
  case $1 in
    lock) key=$lock_key ;;
    recovery) key='\xff/globals/lastEpochEnd' ;;
    replication_id) key='\xff\x02/db-backup-agent/\x01tagname\x00\x01default\x00' ;;
    stamp | secret | heartbeat | version | echo-*) key=inferadb-deploy/$1 ;;
    *) key='\xff\x02/inferadb/'$1 ;;
  esac
}

read_commands() { # NAME...
  local name key
  printf 'begin; '
  for name; do find_key "$name" && printf 'get %s; ' "$key"; done
  echo getversion
}

# Fills an associative array from the output of `read_commands`. A missing key is empty, a lock is 1, and `now` is the version.
parse_keys() { # ARRAY OUTPUT NAME...
  local -n parsed=$1
  local name key
  for name in "${@:3}"; do
    find_key "$name"
    if [[ $2 =~ \`"$key"\'\ is\ \`([^$'\n']*)\' ]]; then
      parsed["$name"]=${BASH_REMATCH[1]}
      [ "$name" != lock ] || parsed["$name"]=1
    elif [[ $2 == *"\`$key': not found"* ]]; then
      parsed["$name"]=''
    else
      echo "fdbcli has printed nothing about the key $name." >&2
      return 1
    fi
  done
  [[ $2 =~ $'\n'([0-9]+)$ ]] && parsed["now"]=${BASH_REMATCH[1]}
}

read_keys() { # ARRAY CLUSTER_FILE NAME...
  local output
  output=$(as_admin "$(read_commands "${@:3}")" "$2") && parse_keys "$1" "$output" "${@:3}"
}

# NAME=VALUE sets a key, NAME= clears it, and data= clears all data.
write_commands() { # CHANGE...
  local change key
  for change; do
    [[ $change =~ ^[a-z0-9-]+=[[:alnum:]+/=.-]*$ ]] || { echo "Invalid change of ${change%%=*}." >&2 && return 1; }
    find_key "${change%%=*}"
    case $change in
      data=) printf '%s; ' 'clearrange "" \xff' ;;
      lock=1) printf 'set %s %s; ' "$key" "$own_lock" ;;
      *=?*) printf 'set %s %s; ' "$key" "${change#*=}" ;;
      *) printf 'clear %s; ' "$key" ;;
    esac
  done
  echo commit
}

# Commits changes if the keys of an associative array still have their values, and the version is at most BEFORE_VERSION. fdbcli
# has no conditions, so this keeps its transaction open while it compares. The commit conflicts with any change since the reads.
transact() ( # CLUSTER_FILE ARRAY [CHANGE...]
  local -n wanted=$2
  local -A actual
  local names=() name line writes output=''
  for name in "${!wanted[@]}"; do [ "$name" = now ] || names+=("$name"); done
  writes=$(write_commands "${@:3}") || exit
  # Bash closes the pipes of a process that has ended, so fdbcli only starts once they are copied. Its own `--timeout` needs `--exec`.
  coproc client { read -r && exec timeout --foreground 20 stdbuf --output=L fdbcli -C "$1" --no-status 2>&1; }
  exec {answers}<&"${client[0]}" {requests}>&"${client[1]}"
  trap '' PIPE
  echo >&"$requests"
  ask() { # COMMANDS LAST_LINE
    echo "$1" >&"$requests"
    while IFS= read -r line <&"$answers" && [[ $line != ERROR:* ]]; do
      output+=$'\n'$line
      [[ ! $line =~ $2 ]] || return 0
    done
    echo "The transaction has failed. ${line:-The database does not answer.}" >&2
    exit 1
  }
  ask "option on LOCK_AWARE; option on ACCESS_SYSTEM_KEYS; $(read_commands "${names[@]}")" '^[0-9]+$'
  parse_keys actual "$output" "${names[@]}" || exit
  for name in "${names[@]}"; do
    [ "${actual[$name]}" = "${wanted[$name]}" ] || { echo "The key $name has changed." >&2 && exit "$has_changed"; }
  done
  if [ -n "${BEFORE_VERSION:-}" ] && [ "${actual[now]}" -gt "$BEFORE_VERSION" ]; then
    echo 'The observation is too old.' >&2
    exit "$has_changed"
  fi
  # fdbcli keeps a line with `writemode` out of its history file, which would otherwise get the secret.
  [ $# -eq 2 ] || ask "writemode on; $writes" '^Committed \('
)

# Prints the keys in the output of `getrangekeys`.
listed_keys() { sed -n "s/^\`\(.*\)'$/\1/p"; }

# Whether the second stamp is the same data in a higher epoch.
is_older() { # STAMP STAMP
  [[ "$1 $2" =~ ^$stamp_pattern\ $stamp_pattern$ ]] || return 1
  set -- "${BASH_REMATCH[@]:1}"
  [[ $1 == "$4" && ($2 -lt $5 || ($2 -eq $5 && $3 < $6)) ]]
}

# Also a new database yields, such as that of a rebuilt region. `Stamp::yields_to` in the plugin has the same rule.
yields_to() { # STAMP STAMP
  is_older "$1" "$2" || [[ $1 == *.0.* && $2 =~ ^$stamp_pattern$ && $2 != *.0.* ]]
}

is_fenced() { # STAMP FENCE
  [[ -n $1 && -n $2 && ${1%%.*} != "${2%%.*}" ]] || is_older "$1" "$2"
}

# Whether a command replaces or promotes the data. The other operations only pause the heartbeat and the backups.
is_busy() { [[ -n $1 && $1 != manual && $1 != drill ]]; } # OPERATION

# Locks a database for good. An existing lock stays, because DR agents check that it is theirs.
fence() { # CLUSTER_FILE ARRAY STAMP
  local -n old=$2
  local -A same=([stamp]=${old[stamp]} [fence]=${old[fence]} [lock]=${old[lock]} [operation]=${old[operation]})
  local changes=("fence=$3")
  [ -n "${old[lock]}" ] || changes+=(lock=1)
  transact "$1" same "${changes[@]}" && echo "Locked the data ${old[stamp]}, because $3 is newer."
}

# Only copies of the same data have its secret, so only they can sign an epoch.
sign() { # STAMP SECRET
  local digest
  digest=$(printf %s "$1" | openssl dgst -sha256 -hmac "$2") && echo "$1.${digest##* }"
}

checksum() { cksum <<<"$1" | cut -d ' ' -f 1; }
