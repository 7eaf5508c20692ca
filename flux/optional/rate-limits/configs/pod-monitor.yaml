apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: envoy-ratelimit
  namespace: envoy-gateway-system
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: envoy-ratelimit
  podMetricsEndpoints:
    - port: metrics
      path: /metrics
