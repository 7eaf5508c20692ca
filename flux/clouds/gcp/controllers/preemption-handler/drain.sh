#!/bin/bash
# Cordons this node and evicts its pods while Google says that it is preempted. Each round repeats what has failed.
set -uo pipefail

annotation=inferadb.com/preempted

request() {
  curl --fail --silent --show-error --max-time 5 "$@"
}

api() {
  request --cacert /ca/ca.crt --cert /var/lib/kubelet/pki/kubelet-client-current.pem "${@:2}" \
    "https://$KUBERNETES_SERVICE_HOST:$KUBERNETES_SERVICE_PORT/api/v1/$1"
}

# Changes the node with the patch that a jq filter returns for it, if any.
patch_node() {
  local patch
  patch=$(api "nodes/$NODE_NAME" | jq --compact-output --arg key "$annotation" "$1") || return
  [[ -z $patch ]] ||
    api "nodes/$NODE_NAME" --request PATCH --header 'Content-Type: application/merge-patch+json' --data "$patch" >/dev/null
}

drain() {
  # shellcheck disable=SC2016 # a variable of jq
  patch_node 'select(.spec.unschedulable | not) | {metadata: {annotations: {($key): "true"}}, spec: {unschedulable: true}}' || return
  api "pods?fieldSelector=spec.nodeName%3D$NODE_NAME" |
    jq --raw-output '.items[].metadata
      | select(.deletionTimestamp == null and all(.ownerReferences[]?; .kind != "DaemonSet" and .kind != "Node"))
      | "\(.namespace) \(.name)"' |
    while read -r namespace name; do
      echo "Evicting $namespace/$name"
      api "namespaces/$namespace/pods/$name/eviction" --header 'Content-Type: application/json' \
        --data "{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"$name\"}}" >/dev/null
    done
}

# A group recreates an instance under its name, so the new one can inherit the cordon.
uncordon() {
  # shellcheck disable=SC2016 # a variable of jq
  patch_node 'select(.metadata.annotations[$key]) | {metadata: {annotations: {($key): null}}, spec: {unschedulable: false}}'
}

may_be_cordoned=true
while true; do
  case $(request --header 'Metadata-Flavor: Google' http://169.254.169.254/computeMetadata/v1/instance/preempted) in
    TRUE)
      may_be_cordoned=true
      drain
      ;;
    FALSE) $may_be_cordoned && uncordon && may_be_cordoned=false ;;
    *) echo "Cannot tell whether this node is preempted" >&2 ;;
  esac
  sleep 2
done
