# Flux and Grafana each turn `$$` into `$`.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: grafana
  namespace: monitoring
spec:
  values:
    datasources:
      traces.yaml:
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
                query: '{namespace="envoy-gateway-system"} |= "$$$${__span.traceId}"'
