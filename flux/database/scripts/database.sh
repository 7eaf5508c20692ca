# shellcheck shell=bash disable=SC2034
# Keys that the scripts share with `flux inferadb`. Times are milliseconds since 1970.

# A time before which all commits are in this database. Replication and backups copy it.
heartbeat_key=inferadb-deploy/heartbeat
# System keys stay in their own database.
lock_key='\xff/dbLocked'
# The progress of a failover, failback or restore. While it exists, there is no heartbeat and no new backup.
operation_key='\xff\x02/inferadb/operation'
# When a standby last confirmed that it has not been promoted.
standby_key='\xff\x02/inferadb/standby'

now() { date +%s%3N; }

# Runs commands of fdbcli, also in a locked database.
as_admin() { # COMMANDS [CLUSTER_FILE]
  fdbcli -C "${2:-$FDB_CLUSTER_FILE}" --timeout 10 --exec "option on LOCK_AWARE; option on ACCESS_SYSTEM_KEYS; writemode on; $1"
}

# Prints the value of a key in the output of `get`. Fails if the key does not exist.
value_of() { # KEY OUTPUT
  [[ $2 =~ \`"$1"\'\ is\ \`([^$'\n']*)\' ]] && echo "${BASH_REMATCH[1]}"
}

has_key() { value_of "$@" >/dev/null; }

# Replaces a file in one step.
publish() { # FILE CONTENT
  echo "$2" >"$1.new"
  mv "$1.new" "$1"
}

# Prints the URL of a backup in this region's bucket. Without a name, it is the URL of the bucket.
backup_url() { # [NAME]
  echo "${FDB_BACKUP_URL%/*}/${1:-}?${FDB_BACKUP_URL#*\?}"
}

backup_name() { # URL
  local path=${1%%\?*}
  echo "${path##*/}"
}

backup_status() { timeout 30 fdbbackup status -C "$FDB_CLUSTER_FILE" --json; }

# Prints the commands that make restored data unrelated to its original, so that it can never lock that.
new_identity() { # REGION
  echo "begin; set inferadb-deploy/stamp $(openssl rand -hex 8).0.$1; clear inferadb-deploy/secret; commit"
}
