apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: tempo
  namespace: monitoring
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: tempo
  podMetricsEndpoints:
    - port: prom-metrics
