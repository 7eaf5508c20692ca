# Keep all rules for CoreDNS in this one object: without DNS, Flux cannot download the fix
# (docs/architecture-decisions/platform.md). Cilium and the cloud controller manager use the host network, to which policies do not
# apply.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: coredns
  namespace: kube-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # the namespace stays too
specs:
  - description: Deny by default
    endpointSelector: {}
    # Unlike in a NetworkPolicy, an empty rule allows nothing.
    ingress:
      - {}
    egress:
      - {}

  - description: CoreDNS
    endpointSelector:
      matchLabels:
        k8s-app: kube-dns
    ingress:
      - fromEntities: [cluster]
        toPorts: &dns
          - ports:
              - { port: "53", protocol: UDP }
              - { port: "53", protocol: TCP }
    egress:
      - toEntities: [kube-apiserver]
        toPorts:
          - ports:
              - { port: "6443", protocol: TCP }
      # CoreDNS forwards to Talos' host DNS at 169.254.116.108, which is `host` only if Cilium counts it among the node's
      # addresses. Without `forwardKubeDNSToHost`, it forwards to the network's resolver.
      - toEntities: [host, world]
        toPorts: *dns
