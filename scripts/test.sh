#!/usr/bin/env bash
# Runs all checks and tests, and ends with a summary that other programs read: `N passed, N failed, N skipped`.
# If a step fails, the others still run, except after a failed build.
set -uo pipefail
cd "$(dirname "$0")/.." || exit

scripts/need.sh rust python go terraform || exit 1

# Check the disk first: if it is full, the linker only says "Bus error".
free=$(df -Pk . | awk 'NR == 2 { print int($4 / 1000000) }')
if [ ! -d target/debug ] && [ "${free:-20}" -lt 20 ]; then
  printf 'warning: only %s GB of disk space are free. The first run needs up to 20 GB, including the caches of Go and Cargo.\n' "$free"
fi

# clippy's compiler also builds, so one pass does both.
RUSTC_WORKSPACE_WRAPPER=${RUSTC_WORKSPACE_WRAPPER:-$(scripts/clippy-driver.sh)} || exit 1
export RUSTC_WORKSPACE_WRAPPER
# A first build is faster without the data for incremental builds.
export CARGO_INCREMENTAL=${CARGO_INCREMENTAL:-0}

logs=.build/test
rm -rf "$logs" && mkdir -p "$logs"

# A file, because some steps run in subshells.
failed_steps=$logs/failed
: >"$failed_steps"
step() { # NAME COMMAND …
  local name=$1 started=$SECONDS
  printf '\n── %s\n' "$name"
  shift
  if "$@" 2>&1 | tee "$logs/${name// /-}.log"; then
    printf '── %s: ok, %d s\n' "$name" $((SECONDS - started))
  else
    printf '── %s: FAILED, %d s\n' "$name" $((SECONDS - started))
    printf '%s\n' "$name" >>"$failed_steps"
    return 1
  fi
}

summary() {
  local passed failed skipped ignored reported name
  # cargo prints one such line for each test program.
  read -r passed failed skipped < <(cat "$logs"/*.log | awk '
    /^test result: / { for (i = 1; i < NF; i++) {
      if ($(i+1) == "passed;") passed += $i; if ($(i+1) == "failed;") failed += $i; if ($(i+1) == "ignored;") skipped += $i } }
    END { print passed + 0, failed + 0, skipped + 0 }')
  # cargo counts ignored tests. A test that cannot run on this machine prints `skipped: TEST: REASON` instead, and passes.
  ignored=$(cat "$logs"/*.log | sed -nE 's/^test (.+) \.\.\. ignored(, )?/\1: /p')
  reported=$(cat "$logs"/*.log | sed -n 's/^.*skipped: //p' | sort -u)
  if [ -n "$ignored$reported" ]; then
    printf '\n── skipped tests\n'
    printf '%s\n' "$ignored" "$reported" | sed '/^$/d; s/^/skipped: /'
  fi
  reported=$(printf '%s' "$reported" | grep -c '')
  passed=$((passed - reported)) skipped=$((skipped + reported))
  printf '\n%d s in total\n' "$SECONDS"
  # A step that failed without a failed test, such as formatting, counts as one.
  while read -r name; do
    grep -qs '^test result: FAILED' "$logs/${name// /-}.log" || failed=$((failed + 1))
    printf 'failed step: %s\n' "$name"
  done <"$failed_steps"
  printf '%d passed, %d failed, %d skipped\n' "$passed" "$failed" "$skipped"
  [ "$failed" -eq 0 ] && [ ! -s "$failed_steps" ]
  exit
}

# The build has linted everything. Building again compiles nothing, and cargo repeats the warnings.
# shellcheck disable=SC2317 # called by `step`
clippy() {
  local output
  output=$(make build 2>&1) || { printf '%s\n' "$output"; return 1; }
  ! grep -B 40 -E '^warning: .* generated [0-9]+ warning' <<<"$output"
}

step 'formatting' make fmt-check
# Build the Go programs beside the Rust crates: cargo does not keep all cores busy.
(
  set -e
  nice make tools
  # The slowest part of the images for the Docker tests.
  if command -v dockerd >/dev/null; then nice make .build/bin/versitygw; fi
) >"$logs/tools.out" 2>&1 &
tools=$!
step 'build' make build || { wait $tools; summary; }
# These tests need no Go program, so they run while Go is still building.
step 'AWS tests' make test-aws
printf '\n── Go tools\n'
wait $tools && code=0 || code=$?
cat "$logs/tools.out"
[ "$code" -eq 0 ] || { echo 'Go tools' >>"$failed_steps" && summary; }
# Tests do not keep all cores busy either, because they wait for other processes. The output of the steps beside them follows theirs.
(
  step 'provider documentation' make docs-check
  step 'clippy' clippy
  step 'other linters' make lint-terraform lint-shell lint-workflows lint-words lint-dependencies
  step 'flux tree' make flux
  step 'unit tests' make unit
  step 'Terraform tests' make test-terraform
) >"$logs/beside.out" 2>&1 &
beside=$!
step 'Docker tests' make test-docker
step 'acceptance tests' make acceptance
wait $beside
cat "$logs/beside.out"
summary
