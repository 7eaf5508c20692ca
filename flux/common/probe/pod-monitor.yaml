apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: probe
  namespace: inferadb
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: probe
  podMetricsEndpoints:
    - port: http
      interval: 15s
