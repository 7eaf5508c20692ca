# Grafana reads this file when it starts, and turns `$$` into `$`.
apiVersion: 1
datasources:
  - name: Metrics
    uid: metrics
    type: prometheus
    access: proxy
    url: http://thanos-fleet.monitoring:10902
    isDefault: true
    jsonData: { prometheusType: Thanos, timeInterval: 30s }
