# Grafana reads this file when it starts, and turns `$$` into `$`.
apiVersion: 1
datasources:
  - name: Traces
    uid: traces
    type: tempo
    access: proxy
    url: http://tempo.monitoring:3200
    jsonData:
      tracesToLogsV2:
        datasourceUid: logs
        spanStartTimeShift: -1m
        spanEndTimeShift: 1m
        customQuery: true
        query: '{namespace="envoy-gateway-system"} |= "$${__span.traceId}"'
