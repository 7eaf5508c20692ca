apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: trivy-operator
  namespace: trivy-system
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: trivy-operator
  podMetricsEndpoints:
    - port: metrics
      honorLabels: true # `namespace` is that of the scanned workload
