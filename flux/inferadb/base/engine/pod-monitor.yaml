apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: inferadb-engine
  namespace: inferadb
spec:
  selector:
    matchLabels:
      app.kubernetes.io/component: engine
  jobLabel: app.kubernetes.io/component
  podMetricsEndpoints:
    - port: mesh
      interval: 15s
