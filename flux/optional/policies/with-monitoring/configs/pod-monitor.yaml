apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: kyverno
  namespace: kyverno
spec:
  selector:
    matchExpressions:
      - key: app.kubernetes.io/component
        operator: In
        values: [admission-controller, reports-controller]
  podMetricsEndpoints:
    - portNumber: 8000 # the two controllers have different names for it
