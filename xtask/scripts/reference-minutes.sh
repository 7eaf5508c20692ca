#!/usr/bin/env bash
# Runs a command, and prints its time as on a reference machine. That machine takes 4 CPU seconds for the yardstick: one
# unoptimized compilation of regex-syntax. The yardstick is sampled every two minutes, because the speed of a VM varies.
#
# usage: xtask/scripts/reference-minutes.sh COMMAND…
set -euo pipefail
export LC_NUMERIC=C
TIMEFORMAT='%R %U %S'

package=$(cargo metadata --locked --format-version 1 | jq '.packages[] | select(.name == "regex-syntax")')
mapfile -t options < <(jq --raw-output '"--edition=\(.edition)", .targets[0].src_path,
  (.features | keys[] | select(. != "arbitrary") | "--cfg=feature=\"\(.)\"")' <<<"$package")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Ends when its input does.
sample() {
  while { time rustc --crate-type=lib --cap-lints=allow --out-dir="$work" "${options[@]}"; } 2>>"$work/samples"; do
    read -r -t 120 || (($? > 128)) || break
  done
}
exec 4> >(sample)
sampler=$!

status=0
{ time "$@" 2>&3 3>&- 4>&- || status=$?; } 3>&2 2>"$work/time"
exec 4>&-
wait "$sampler"

read -r wall user system <"$work/time"
awk -v wall="$wall" -v user="$user" -v kernel="$system" '{ sum += $2 + $3 } END {
  scale = 4 / (sum / NR) / 60
  printf "Reference time: %.1f CPU minutes in %.1f minutes. Here: %d CPU s in %d s, with a yardstick of %.2f s.\n",
    (user + kernel) * scale, wall * scale, user + kernel, wall, sum / NR
}' "$work/samples"
exit "$status"
