apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: flagger
  namespace: flagger-system
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: flagger
  podMetricsEndpoints:
    - port: http
      honorLabels: true # `namespace` is that of the Canary
