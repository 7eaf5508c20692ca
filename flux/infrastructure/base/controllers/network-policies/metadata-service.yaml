# The metadata service has the node's credentials and its machine config, and only AWS can keep pods away from it. A deny rule
# wins over every policy that allows `world`.
apiVersion: cilium.io/v2
kind: CiliumClusterwideNetworkPolicy
metadata:
  name: deny-metadata-service
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # pruning it would open the service
spec:
  endpointSelector:
    matchExpressions:
      - { key: io.kubernetes.pod.namespace, operator: Exists }
  enableDefaultDeny: # or it would cut off Flux before Flux has applied its own policy
    egress: false
    ingress: false
  egressDeny:
    - toCIDR: [169.254.169.254/32]
      toPorts:
        - ports: # all but DNS: Google's resolver has the same address
            - { port: "1", endPort: 52, protocol: TCP }
            - { port: "54", endPort: 65535, protocol: TCP }
