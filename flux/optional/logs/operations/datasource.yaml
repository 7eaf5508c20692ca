# Flux and Grafana each turn `$$` into `$`.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: grafana
  namespace: monitoring
spec:
  values:
    datasources:
      logs.yaml:
        apiVersion: 1
        datasources:
          - name: Logs
            uid: logs
            type: loki
            access: proxy
            url: http://loki.monitoring:3100
            jsonData:
              derivedFields:
                # The flag 01 means that the request was sampled.
                - name: Trace
                  matcherRegex: '"traceparent":"00-([0-9a-f]{32})-[0-9a-f]{16}-01"'
                  datasourceUid: traces
                  url: $$$${__value.raw}
