apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: long-term-metrics
  namespace: monitoring
spec:
  groups:
    - name: long-term-metrics
      rules:
        - alert: ThanosBucketFailing
          expr: sum by (pod) (increase(thanos_objstore_bucket_operation_failures_total{namespace!~"${APP_NAMES}"}[15m])) > 0
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.pod }} cannot use the bucket for metrics."
            description: Check its role and the bucket.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md#repair-a-store
        - alert: ThanosCompactorHalted
          expr: max by (pod) (thanos_compact_halted{namespace!~"${APP_NAMES}"}) == 1
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.pod }} has halted."
            description: Queries of old metrics get slower. Read its log.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md#repair-a-store
