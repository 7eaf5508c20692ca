apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: alertmanager
  namespace: monitoring
spec:
  groups:
    - name: alertmanager
      rules:
        - alert: NotificationsFailing
          expr: sum by (integration) (increase(alertmanager_notifications_failed_total{namespace!~"${APP_NAMES}"}[15m])) > 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: Alertmanager cannot notify {{ $labels.integration }}.
            description: Check the receiver's secret, and read Alertmanager's log.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md
        - alert: AlertmanagerConfigRejected
          expr: min by (pod) (alertmanager_config_last_reload_successful{namespace!~"${APP_NAMES}"}) == 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.pod }} has rejected its new configuration."
            description: It keeps the old one until it restarts. Read its log.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md
