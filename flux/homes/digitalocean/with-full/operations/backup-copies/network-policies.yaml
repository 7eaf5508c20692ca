apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-buckets
spec:
  endpointSelector:
    matchLabels:
      app.kubernetes.io/name: backup-copies
  egress:
    - toEntities: [world]
      toPorts:
        - ports:
            - { port: "443", protocol: TCP }
