apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: thanos
  namespace: monitoring
spec:
  selector:
    matchExpressions:
      - { key: app.kubernetes.io/name, operator: In, values: [prometheus, thanos-compactor, thanos-fleet, thanos-query, thanos-store] }
  podMetricsEndpoints:
    - port: http
