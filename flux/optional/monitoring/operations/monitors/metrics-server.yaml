apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: metrics-server
  namespace: metrics-server
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: metrics-server
  podMetricsEndpoints:
    - port: https
      scheme: https
      tlsConfig:
        insecureSkipVerify: true # it signs its own certificate
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-metrics
  namespace: metrics-server
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: metrics-server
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
        - port: 10250
          protocol: TCP
