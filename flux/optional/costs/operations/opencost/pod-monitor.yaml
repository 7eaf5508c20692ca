apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: opencost
  namespace: monitoring
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: opencost
  podMetricsEndpoints:
    - port: http
      honorLabels: true
      metricRelabelings:
        - { action: drop, sourceLabels: [__name__], regex: kube_.+ } # copies of the metrics of kube-state-metrics
