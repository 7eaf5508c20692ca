apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: pushgateway
  namespace: monitoring
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: pushgateway
  podMetricsEndpoints:
    - port: metrics
      honorLabels: true
