apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: image-updates
  namespace: flux-system
spec:
  description: List the tags of InferaDB's images
  endpointSelector:
    matchLabels:
      app.kubernetes.io/name: flux-operator
  egress:
    - toEntities: [world]
      toPorts:
        - ports:
            - { port: "443", protocol: TCP }
