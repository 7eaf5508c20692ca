# The buckets, and the home's service for tokens.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-buckets
  namespace: monitoring
spec:
  endpointSelector:
    matchExpressions:
      - { key: app.kubernetes.io/name, operator: In, values: [loki, prometheus, tempo, thanos-compactor, thanos-store] }
  egress:
    - toEntities: [world]
      toPorts:
        - ports:
            - { port: "443", protocol: TCP }
