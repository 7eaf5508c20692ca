apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: loki
  namespace: monitoring
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: loki
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchExpressions:
              - { key: app.kubernetes.io/name, operator: In, values: [grafana, prometheus] }
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: alloy
          podSelector:
            matchLabels:
              app.kubernetes.io/name: alloy
      ports:
        - { port: 3100, protocol: TCP }
    # It calls its own compactor through its Service.
    - from: &itself
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: loki
      ports: &grpc
        - { port: 9095, protocol: TCP }
  egress:
    - to: *itself
      ports: *grpc
