apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: fdb-operator
  namespace: inferadb
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: fdb-operator
  podMetricsEndpoints:
    - port: metrics
