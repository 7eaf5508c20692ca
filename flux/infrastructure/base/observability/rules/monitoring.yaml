apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: observability
  namespace: monitoring
spec:
  groups:
    - name: observability
      rules:
        - alert: CollectorMissing
          expr: |
            absent(up{job="alloy/alloy"})
            or absent(up{job="node-exporter/node-exporter"})
            or absent(up{job="monitoring/opencost"})
            or absent(up{job="public-endpoint"})
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: Prometheus has no target for {{ $labels.job }}.
            description: Alerts on its metrics cannot fire.
            dashboard_url: http://localhost:3000/d/region?var-cluster=${CLUSTER_NAME}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md
        - alert: LogsDropped
          expr: sum by (reason) (rate(loki_write_dropped_entries_total[15m])) > 0
          for: 20m
          labels:
            severity: warning
          annotations:
            summary: Alloy drops {{ $value | humanize }} log lines a second ({{ $labels.reason }}).
            description: Loki is down or refuses them.
            dashboard_url: http://localhost:3000/d/region?var-cluster=${CLUSTER_NAME}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md
        - alert: ThanosBucketFailing
          expr: sum by (pod) (increase(thanos_objstore_bucket_operation_failures_total[15m])) > 0
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.pod }} cannot use the bucket for metrics."
            description: Check its role and the bucket.
            dashboard_url: http://localhost:3000/d/region?var-cluster=${CLUSTER_NAME}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md
        - alert: ThanosCompactorHalted
          expr: max by (pod) (thanos_compact_halted) == 1
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.pod }} has halted."
            description: Queries of old metrics get slower. Read its log.
            dashboard_url: http://localhost:3000/d/region?var-cluster=${CLUSTER_NAME}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md
        - alert: PushRejected
          expr: max by (job) (push_failure_time_seconds > push_time_seconds)
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: Pushgateway has rejected the last metrics of {{ $labels.job }}.
            description: Read the log of Pushgateway.
            dashboard_url: http://localhost:3000/d/region?var-cluster=${CLUSTER_NAME}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md
