apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: probes-${APP}
  namespace: monitoring
spec:
  groups:
    - name: probes-${APP}
      rules:
        - alert: AppNotProbed
          expr: absent(probe_success{app="${APP}", namespace!~"${APP_NAMES}"})
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: Nothing probes the app ${APP}.
            description: An outage without requests would page nobody. Check the Deployment blackbox-exporter.
            dashboard_url: ${DASHBOARD_URL/UID/apps}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md
