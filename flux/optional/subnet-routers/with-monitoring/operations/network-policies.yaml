apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: subnet-router-check
  namespace: tailscale
spec:
  endpointSelector:
    matchLabels:
      app.kubernetes.io/name: subnet-router-check
  egress:
    - toEntities: [world]
      toPorts:
        - ports:
            - { port: "443", protocol: TCP }
