# shellcheck shell=bash
# What `follow.sh` requires of the cluster.

fail() {
  echo "error: $*" >&2
  exit 1
}

await() { # EVENT COMMAND...
  local start=$SECONDS
  until "${@:2}" >"$RESULTS/last-attempt.txt" 2>&1; do
    if ((SECONDS - start > 900)); then
      cat "$RESULTS/last-attempt.txt" >&2
      fail "Waited 15 minutes until $1."
    fi
    sleep 5
  done
  echo "After $((SECONDS - start)) s, $1."
}

runs_only() { # IMAGE
  kubectl --namespace hello get pods --output json |
    jq --exit-status --arg image "$1" '[.items[].spec.containers[].image | endswith($image)] | length > 0 and all'
}

# Each change of the DaemonSet adds a revision.
count_cilium_revisions() {
  kubectl get controllerrevisions --namespace kube-system --selector k8s-app=cilium --output name | wc -l
}

# The counters of drops start with the first agent of a node.
check_cilium() { # REVISIONS
  local cilium=(--namespace kube-system --selector k8s-app=cilium) agents agent drops
  (($(count_cilium_revisions) == $1)) || fail "Flux has replaced Cilium's agents."
  kubectl get pods "${cilium[@]}" --output json | jq --exit-status '[.items[].status.containerStatuses[].restartCount] | add == 0' \
    >/dev/null || fail 'An agent of Cilium has restarted.'
  mapfile -t agents < <(kubectl get pods "${cilium[@]}" --output name)
  for agent in "${agents[@]}"; do
    drops=$(kubectl --namespace kube-system exec "$agent" --container cilium-agent -- cilium-dbg bpf metrics list)
    ! grep 'Policy denied' <<<"$drops" || fail "The network policies have dropped packets in $agent."
  done
  echo 'No agent of Cilium has restarted, and no policy has dropped a packet.'
}

# What the cache has, the next cluster does not download.
check_images_are_cached() {
  local cache images image
  cache=$(docker volume inspect inferadb-image-cache --format '{{.Mountpoint}}')
  mapfile -t images < <(kubectl get nodes --output json | jq --raw-output '[.items[].status.images[].names[] | select(contains("@"))] | unique[]')
  ((${#images[@]} > 0)) || fail 'The nodes list no images.'
  for image in "${images[@]}"; do
    compgen -G "$cache/*/docker/registry/v2/blobs/sha256/*/${image##*:}" >/dev/null || fail "The cache lacks $image."
  done
  echo "The cache has all ${#images[@]} images of the nodes."
}

check_memory() {
  kubectl get nodes --output json |
    jq --exit-status 'all(.items[].status.allocatable.memory; (.[:-2] | tonumber) < {Ki: 4194304, Mi: 4096, Gi: 4}[.[-2:]])' \
    >/dev/null || fail 'A node offers more memory than its 4 GiB.'
}

check_nothing_remains() {
  local left
  left=$(docker container ls --all --format '{{.Names}}' && docker volume ls --quiet &&
    docker network ls --filter type=custom --format '{{.Name}}')
  [ -z "$left" ] || fail "These objects remain: $left"
}

measure_idle() {
  echo "At idle, $(kubectl get pods --all-namespaces --field-selector status.phase=Running --output name | wc -l) pods run."
  docker stats --no-stream --format 'table {{.Name}}\t{{.MemUsage}}'
}

save_diagnostics() {
  local container
  flux inferadb status dev >"$RESULTS/status.txt" 2>&1 || true
  if flux inferadb kubeconfig dev >/dev/null 2>&1; then
    timeout 30 kubectl get pods --all-namespaces --output wide >"$RESULTS/pods.txt" 2>&1 || true
    timeout 30 kubectl events --all-namespaces >"$RESULTS/events.txt" 2>&1 || true
  fi
  cp "$WORK/engine/dockerd.log" "$RESULTS"
  for container in $(docker container ls --all --format '{{.Names}}'); do
    docker logs "$container" >"$RESULTS/$container.log" 2>&1 || true
  done
}
