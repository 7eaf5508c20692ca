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
          expr: absent(up{job="alloy/alloy"})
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
        # Alloy creates the counter with the first request, and deletes it 15 minutes after the last.
        - alert: BreakGlassAccessUsed
          expr: sum(audit_break_glass_requests_total) > 0
          labels:
            severity: warning
          annotations:
            summary: People in inferadb:break-glass or system:masters have sent {{ $value | humanize }} requests.
            description: The audit log has their names.
            dashboard_url: http://localhost:3000/d/nodes?var-cluster=${CLUSTER_NAME}
            runbook_url: ${RUNBOOKS_URL}/break-glass.md#clean-up
