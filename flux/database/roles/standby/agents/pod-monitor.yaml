# Tailscale counts the bytes of each path.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: dr-agent
  namespace: fdb-dr
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: dr-agent
  podMetricsEndpoints:
    - port: metrics
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-metrics
  namespace: fdb-dr
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: dr-agent
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
          podSelector:
            matchLabels:
              app.kubernetes.io/name: prometheus
      ports:
        - port: 9002
          protocol: TCP
