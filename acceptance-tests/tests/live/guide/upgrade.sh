# shellcheck shell=bash
# The steps of `follow.sh` with FROM_COMMIT: the reader has an environment of that commit, and upgrades it.

# The guide's app has no volume, so a second app keeps the file.
create_app_with_volume() {
  type_line 'flux inferadb create app notes --image ghcr.io/stefanprodan/podinfo:6.9.0 --port 9898 --host notes.localhost --volume /data'
}

write_file_to_volume() {
  cat /proc/sys/kernel/random/uuid >"$WORK/note"
  kubectl --namespace notes exec --stdin deployment/notes -- sh -c 'cat >/data/note' <"$WORK/note"
  check_file_on_volume
}

check_file_on_volume() {
  kubectl --namespace notes exec deployment/notes -- cat /data/note | cmp - "$WORK/note" || fail "The app's volume lacks its file."
  echo "The app's volume has its file."
}

# A new container can take over a node's name and volumes, and a node can join again from the same container. So both IDs count.
list_nodes() {
  kubectl get nodes --output json | jq --exit-status --raw-output '.items[].metadata | "Node \(.name): \(.uid)"'
  docker container ls --quiet | xargs docker container inspect |
    jq --exit-status --raw-output 'sort_by(.Name)[] | select(.Config.Env | index("PLATFORM=container")) | "\(.Name[1:]): \(.Id[:12])"'
}

has_applied() { # COMMIT
  kubectl get kustomizations --all-namespaces --output json | jq --exit-status --arg commit "$1" \
    '[.items[] | select(.spec.sourceRef.name == "release") | .status.lastAppliedRevision | endswith($commit)] | length > 0 and all'
}

# An installation alone must leave the environment usable.
install_next_release() {
  "$(dirname "${BASH_SOURCE[0]}")/install.sh"
  type_line 'flux inferadb status dev' --exit-code
}

upgrade_environment() {
  local installed
  installed=$(dirname "$(readlink "$HOME/.fluxcd/plugins/flux-inferadb")")
  list_nodes | tee "$RESULTS/nodes-before.txt"
  start_requests "$RESULTS/upgrade-requests.txt"
  type_line "flux inferadb upgrade dev --to ${installed##*/}"
  type_line 'flux inferadb bootstrap dev' --yes
  has_applied "$(jq --raw-output .commit "$installed/release.json")" >/dev/null || fail 'Flux has not applied the new release.'
  await 'the status is healthy' flux inferadb status dev --exit-code
  check_requests "$RESULTS/upgrade-requests.txt"
  list_nodes | tee "$RESULTS/nodes-after.txt"
  cmp --quiet "$RESULTS"/nodes-{before,after}.txt || fail 'The upgrade has replaced a node.'
  check_file_on_volume
  serves 6.9.0 || fail 'The app does not answer after the upgrade.'
}
