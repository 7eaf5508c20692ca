# AWS' APIs.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-aws
  namespace: cluster-autoscaler
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # the namespace stays too
spec:
  endpointSelector: {}
  egress:
    - toEntities: [world]
      toPorts:
        - ports:
            - { port: "443", protocol: TCP }
