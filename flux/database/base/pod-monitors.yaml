apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: foundationdb
  namespace: inferadb
spec:
  selector:
    matchLabels:
      foundationdb.org/fdb-cluster-name: inferadb-fdb
  podMetricsEndpoints:
    - port: metrics
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: fdb-status
  namespace: inferadb
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: fdb-status
  podMetricsEndpoints:
    - port: http
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: region-gate
  namespace: inferadb
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: region-gate
  podMetricsEndpoints:
    - port: http
