# Denies all traffic in `default`, `kube-public`, `kube-node-lease`, `cilium-secrets`, and every namespace that somebody creates
# later.
apiVersion: cilium.io/v2
kind: CiliumClusterwideNetworkPolicy
metadata:
  name: default-deny
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # pruning it would open these namespaces
spec:
  endpointSelector:
    matchExpressions:
      # Only pods: Cilium's health checks have endpoints without a namespace.
      - { key: io.kubernetes.pod.namespace, operator: Exists }
      # Flux needs these two to apply the next policy, so each has one policy that both denies and allows.
      - { key: io.kubernetes.pod.namespace, operator: NotIn, values: [flux-system, kube-system] }
  # Unlike in a NetworkPolicy, an empty rule allows nothing.
  ingress:
    - {}
  egress:
    - {}
