#!/usr/bin/env bash
# Runs the guide's lines in a new repository, and then tests the cluster. `run.sh` starts this script in the engine's network.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=acceptance-tests/tests/live/guide/checks.sh
source "$here/checks.sh"
# shellcheck source=acceptance-tests/tests/live/guide/upgrade.sh
source "$here/upgrade.sh"

read_guide() { # CHECKOUT
  local lines
  mapfile -t lines < <(sed -n '/^## Run it on Docker/,/^## Run it on DigitalOcean/ s/^\$ //p' "$1/docs/deploy/your-app.md")
  ((${#lines[@]} == 7)) || fail "The guide has other commands: ${lines[*]}"
  init=${lines[0]} create=${lines[1]} bootstrap=${lines[2]} request=${lines[3]}
  release=${lines[4]} destroy=${lines[5]} delete_cache=${lines[6]}
}

# The gateway of the region's network. Alertmanager may only connect to this port.
export INFERADB_SECRET_WEBHOOK_URL=http://10.5.0.1:443/

is_upgrade() { [ -n "${FROM_COMMIT:-}" ]; }

has_component() { [[ ,${COMPONENTS:-}, == *,$1,* ]]; }

# Runs a line of the guide, with further arguments.
type_line() { # LINE ARGUMENT...
  printf '\n$ %s\n' "$1"
  bash -c "$1"' "$@"' - "${@:2}" </dev/null
}

phase() { # NAME COMMAND...
  local start=$SECONDS
  printf '\n==> %s\n' "$1"
  "${@:2}"
  printf '%s\t%d\n' "$1" $((SECONDS - start)) >>"$RESULTS/times.tsv"
}

write_files() {
  local options=() hosts=(docker.io ghcr.io quay.io registry.k8s.io charts.external-secrets.io kubernetes-sigs.github.io)
  read -ra options <<<"${COMPONENTS:-} ${INIT_OPTIONS:-}"
  ! has_component monitoring || options+=(--set alerts.webhook=true)
  [ -z "${CA_FILE:-}" ] || options+=(--set "ca_certificates=$(jq --raw-input --slurp . "$CA_FILE")")
  if [ -n "${MIRROR:-}" ]; then
    options+=(--set "registry_mirrors=$(jq -cn '[$ARGS.positional[] | {(.): "\(env.MIRROR)/\(.)"}] | add' --args "${hosts[@]}")")
  fi
  type_line "$init" "${options[@]}"
  if has_component canaries; then type_line "$create" --canary; else type_line "$create"; fi
  ! is_upgrade || create_app_with_volume
}

create_cluster() {
  type_line "$bootstrap" --yes
  type_line "$request" --silent --show-error --fail
}

send_request() { bash -c "$request"' "$@"' - --silent --show-error --fail --max-time 10 "$@"; }

serves() { # VERSION
  [ "$(send_request | jq --raw-output .version)" = "$1" ]
}

# `check_requests` ends them.
start_requests() { # FILE
  touch "$WORK/sending"
  while [ -e "$WORK/sending" ]; do
    send_request --output /dev/null --write-out '%{http_code}\n' || true
    sleep 0.2
  done >"$1" &
  sender=$!
}

check_requests() { # FILE
  local all lost
  rm "$WORK/sending"
  wait "$sender"
  all=$(wc -l <"$1")
  lost=$(grep --count --invert-match --line-regexp 200 "$1" || true)
  ((all > 0 && lost == 0)) || fail "$lost of $all requests failed. See $1."
  echo "None of $all requests failed."
}

release_next_version() {
  start_requests "$RESULTS/requests.txt"
  sed -i 's/podinfo:6.9.0/podinfo:6.9.1/' apps/dev/hello/deployment.yaml
  type_line "$release" --yes
  if has_component canaries; then
    kubectl --namespace hello wait canary/hello --for=jsonpath='{.status.phase}'=Succeeded --timeout=20m
  fi
  await 'the old pods have ended' runs_only podinfo:6.9.1
  check_requests "$RESULTS/requests.txt"
  serves 6.9.1 || fail 'The app does not serve the new version.'
}

kill_app() {
  local deployment=deployment/hello
  ! has_component canaries || deployment=deployment/hello-primary
  ! grep --quiet AppDown "$RESULTS/pages.json" || fail "The healthy app has paged. See $RESULTS/pages.json."
  kubectl --namespace hello scale $deployment --replicas 0
  await 'the webhook has a page' grep --quiet '"alertname":"AppDown"' "$RESULTS/pages.json"
  kubectl --namespace hello scale $deployment --replicas 2
  await 'the app answers' serves 6.9.1
}

await_return() {
  await 'the app answers' serves 6.9.1
  await 'the status is healthy' flux inferadb status dev --exit-code
}

restart_containers() {
  local containers
  mapfile -t containers < <(docker container ls --format '{{.Names}}')
  docker stop "${containers[@]}"
  docker start "${containers[@]}"
  await_return
}

restart_engine() {
  local process
  process=$(cat "$WORK/engine/dockerd.pid")
  kill "$process"
  await 'dockerd has ended' test ! -e "/proc/$process/exe"
  "$ENGINE/start.sh" "$WORK/engine"
  await_return
}

destroy_cluster() {
  type_line "$destroy" --confirm dev
  type_line "$delete_cache"
  check_nothing_remains
}

finish() {
  local status=$?
  rm -f "$WORK/sending"
  [ -z "${pager:-}" ] || kill "$pager"
  ((status == 0)) || save_diagnostics
  echo
  awk -F '\t' '{ printf "%-28s %4d s\n", $1, $2 }' "$RESULTS/times.tsv"
  [ ! -e "$RESULTS/idle.txt" ] || cat "$RESULTS/idle.txt"
  ((status == 0)) && echo 'The guide works.' || echo "The guide fails. See $RESULTS." >&2
}

checkout=$PWD
if is_upgrade; then read_guide "$WORK/earlier"; else read_guide "$checkout"; fi
git init --quiet "$WORK/app"
cd "$WORK/app"
trap finish EXIT
# Without this, `finish` would see the status of the last command that has passed.
trap 'exit 1' HUP INT TERM
if has_component monitoring; then
  python3 "$here/pager.py" >"$RESULTS/pages.json" 2>"$RESULTS/pager.log" &
  pager=$!
fi

phase 'init and create app' write_files
phase 'bootstrap and curl' create_cluster
flux inferadb kubeconfig dev
check_images_are_cached
check_memory
measure_idle >"$RESULTS/idle.txt"
cilium_revisions=1
if is_upgrade; then
  check_cilium $cilium_revisions
  write_file_to_volume
  phase 'install the next release' install_next_release
  phase 'upgrade under requests' upgrade_environment
  read_guide "$checkout"
  # A release may bring another version of Cilium.
  cilium_revisions=$(count_cilium_revisions)
fi
phase 'release under requests' release_next_version
! has_component monitoring || phase 'page for a dead app' kill_app
check_cilium "$cilium_revisions"
phase 'restart of the containers' restart_containers
phase 'restart of the engine' restart_engine
! is_upgrade || check_file_on_volume
phase 'destroy' destroy_cluster
