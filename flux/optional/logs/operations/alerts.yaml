apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: logs
  namespace: monitoring
spec:
  groups:
    - name: logs
      rules:
        - alert: CollectorMissing
          expr: absent(up{job="alloy/alloy", namespace!~"${APP_NAMES}"})
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: Prometheus has no target for {{ $labels.job }}.
            description: Alerts on its metrics cannot fire.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md
        - alert: LogsDropped
          expr: sum by (reason) (rate(loki_write_dropped_entries_total{namespace!~"${APP_NAMES}"}[15m])) > 0
          for: 20m
          labels:
            severity: warning
          annotations:
            summary: Alloy drops {{ $value | humanize }} log lines a second ({{ $labels.reason }}).
            description: Loki refuses them. Run `kubectl -n monitoring logs statefulset/loki`.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md#repair-a-store
        - alert: LogsDelayed
          expr: |
            sum by (node) (rate(loki_write_batch_retries_total{namespace!~"${APP_NAMES}"}[10m])) > 0
            unless sum by (node) (rate(loki_write_sent_entries_total{namespace!~"${APP_NAMES}"}[10m])) > 0
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: Loki takes no logs from {{ $labels.node }}.
            description: The lines wait on the node until their files are rotated. Run `kubectl -n monitoring logs statefulset/loki`.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md#repair-a-store
        # Loki accepts lines while it cannot store them, so Alloy notices nothing.
        - alert: LogsNotStored
          expr: |
            max by (pod) (
              rate(loki_ingester_chunks_flush_failures_total{namespace!~"${APP_NAMES}"}[15m]) > 0
              or rate(loki_tsdb_shipper_tables_upload_operation_total{status="failure", namespace!~"${APP_NAMES}"}[15m]) > 0
              or rate(loki_ingester_wal_disk_full_failures_total{namespace!~"${APP_NAMES}"}[15m]) > 0
            )
          for: 20m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.pod }} cannot write to its bucket or its volume."
            description: It keeps the lines in memory until that is full. Run `kubectl -n monitoring logs statefulset/loki`.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md#repair-a-store
        # Alloy creates the counter with the first request, and deletes it 15 minutes after the last.
        - alert: BreakGlassAccessUsed
          expr: sum(audit_break_glass_requests_total{namespace!~"${APP_NAMES}"}) > 0
          labels:
            severity: warning
          annotations:
            summary: People in inferadb:break-glass or system:masters have sent {{ $value | humanize }} requests.
            description: The audit log has their names.
            dashboard_url: ${DASHBOARD_URL/UID/nodes}
            runbook_url: ${RUNBOOKS_URL}/break-glass.md#clean-up
