# Pods can send OTLP over gRPC to tempo.monitoring:4317.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-traces
  namespace: ${APP}
spec:
  podSelector: {}
  policyTypes: [Egress]
  egress:
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
          podSelector:
            matchLabels:
              app.kubernetes.io/name: tempo
      ports:
        - { port: 4317, protocol: TCP }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: traces-of-${APP}
  namespace: monitoring
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: tempo
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: ${APP}
      ports:
        - { port: 4317, protocol: TCP }
