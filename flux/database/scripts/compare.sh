# shellcheck shell=bash
# Compares a copy with a database that keeps changing. A sample has the first keys of each one-byte prefix with their values, except
# the heartbeat. Locked databases can be sampled too. Keys and values never reach the log.
export LC_ALL=C

original_limit=1000
# Further, because the copy may have keys that were added or deleted since the sample of the original.
# shellcheck disable=SC2034 # the scripts use it
copy_limit=4000

# Prints the first bytes of the keys in a sample, as numbers.
prefixes_of() { # SAMPLE
  local prefix
  sed -E 's/^`(\\x..|.).*/\1/' "$1" | sort --unique | while IFS= read -r prefix; do
    if [[ $prefix == \\x?? ]]; then echo $((16#${prefix:2})); else printf '%d\n' "'$prefix"; fi
  done
}

# Prints the commands that read the prefixes of the keys in a sample, or else all prefixes.
range_commands() { # LIMIT [SAMPLE]
  local byte
  for byte in $(if [ $# -gt 1 ]; then prefixes_of "$2"; else seq 0 254; fi); do
    printf '; getrange \\x%02x \\x%02x %d' "$byte" $((byte + 1)) "$1"
  done
}

# Each range takes several round trips, and the database can be in another region.
read_database() { # CLUSTER_FILE COMMANDS
  fdbcli -C "$1" --timeout 900 --exec "option on READ_LOCK_AWARE$2"
}

sorted_pairs() { sed -n "/^\`inferadb-deploy\//d; /^\`.*' is \`/p" | sort; }

# Prints a sample. With SAMPLE, it reads only the prefixes that are in it.
sample() { # CLUSTER_FILE LIMIT [SAMPLE]
  read_database "$1" "$(range_commands "${@:2}")" | sorted_pairs
}

# Writes a sample that one transaction has read, and prints its version. A transaction ends after five seconds, so it skips the
# empty prefixes, and reads fewer keys if it has to.
sample_one_version() { # CLUSTER_FILE OUTPUT
  local limit
  sample "$1" "$original_limit" >"$2" || return
  for limit in "$original_limit" 300 100 30 10; do
    if read_database "$1" "; begin; getversion$(range_commands "$limit" "$2")" >"$2.output"; then
      sorted_pairs <"$2.output" >"$2"
      grep -E '^[0-9]+$' "$2.output"
      return
    fi
  done
  echo 'Cannot read a sample of the database in one transaction. Check that it is available, and run this again.' >&2
  return 1
}

compare_samples() { # EXPECTED COPY
  local expected missing
  expected=$(wc -l <"$1")
  missing=$(comm -23 "$1" "$2" | wc -l)
  if [ "$expected" -eq 0 ]; then
    echo 'The database has no keys to compare.' >&2
    return 1
  elif [ "$missing" -gt 0 ]; then
    echo "$missing of $expected keys are missing in the copy, or have another value." >&2
    return 1
  fi
  echo "All $expected compared keys are equal."
}

# Runs COMMAND until it succeeds, for at most WAIT_SECONDS.
wait_until() { # DESCRIPTION COMMAND...
  local deadline=$((SECONDS + ${WAIT_SECONDS:-1800}))
  until "${@:2}"; do
    if [ "$SECONDS" -ge "$deadline" ]; then
      echo "Timed out waiting until $1." >&2
      return 1
    fi
    sleep "${CHECK_SECONDS:-10}"
  done
}
