# The public name, and the addresses that show whether the internet is reachable.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-region-gate-internet
  namespace: inferadb
spec:
  endpointSelector:
    matchLabels:
      app.kubernetes.io/name: region-gate
  egress:
    - toEntities: [world]
      toPorts:
        - ports:
            - { port: "443", protocol: TCP }
