apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: traces
  namespace: monitoring
spec:
  groups:
    - name: traces
      rules:
        - alert: TracesNotStored
          expr: max by (pod) (rate(tempo_ingester_failed_flushes_total{namespace!~"${APP_NAMES}"}[15m])) > 0
          for: 20m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.pod }} cannot write to its bucket."
            description: The traces are lost with the pod. Run `kubectl -n monitoring logs statefulset/tempo`.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md#repair-a-store
