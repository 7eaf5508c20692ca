apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: inferadb-control
  namespace: inferadb
spec:
  selector:
    matchLabels:
      app.kubernetes.io/component: control
  jobLabel: app.kubernetes.io/component
  podMetricsEndpoints:
    - port: http
      interval: 15s
