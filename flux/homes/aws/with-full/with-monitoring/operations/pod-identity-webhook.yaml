apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: pod-identity-webhook
  namespace: pod-identity-webhook
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: pod-identity-webhook
  podMetricsEndpoints:
    - port: metrics
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-metrics
  namespace: pod-identity-webhook
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: pod-identity-webhook
  policyTypes:
    - Ingress
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
          podSelector:
            matchLabels:
              app.kubernetes.io/name: prometheus
      ports:
        - port: 9999
          protocol: TCP
