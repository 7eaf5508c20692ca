apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: monitoring
  namespace: monitoring
spec:
  groups:
    - name: monitoring
      rules:
        - alert: Watchdog
          expr: count(up{namespace!~"${APP_NAMES}"} == 1)
          labels:
            severity: none
          annotations:
            summary: Prometheus scrapes {{ $value | humanize }} targets.
            description: This alert always fires. A service outside the cluster pages when it stops.
            dashboard_url: ${DASHBOARD_URL/UID/fleet}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md
        # Control's /metrics always fails (docs/deploy/images.md).
        - alert: TargetDown
          expr: 1 - avg by (namespace, job) (up{job!="control"}) > 0.1
          for: 20m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value | humanizePercentage }} of the targets of {{ $labels.job }} do not answer."
            description: Alerts on their metrics cannot fire.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md
        - alert: TargetMissing
          expr: |
            absent(up{job="kube-state-metrics", namespace!~"${APP_NAMES}"})
            or absent(up{job="kubelet", namespace!~"${APP_NAMES}"})
            or absent(up{job="cert-manager/cert-manager", namespace!~"${APP_NAMES}"})
            or absent(up{job="external-secrets/external-secrets", namespace!~"${APP_NAMES}"})
            or absent(up{job="flux-system/flux-operator", namespace!~"${APP_NAMES}"})
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: Prometheus has no target for {{ $labels.job }}.
            description: Alerts on its metrics cannot fire.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md
        - alert: PrometheusRulesFailing
          expr: sum by (rule_group) (increase(prometheus_rule_evaluation_failures_total{namespace!~"${APP_NAMES}"}[5m])) > 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: Rules of {{ $labels.rule_group }} fail.
            description: Their alerts cannot fire. Read the log of Prometheus.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md
        - alert: PrometheusConfigRejected
          expr: min by (pod) (prometheus_config_last_reload_successful{namespace!~"${APP_NAMES}"}) == 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.pod }} has rejected its new configuration."
            description: It keeps the old one until it restarts. Read its log.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md
        - alert: MetricsNotStored
          expr: |
            max by (pod) (
              rate(prometheus_tsdb_wal_writes_failed_total{namespace!~"${APP_NAMES}"}[15m]) > 0 or rate(prometheus_tsdb_compactions_failed_total{namespace!~"${APP_NAMES}"}[15m]) > 0
            )
          for: 20m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.pod }} cannot write to its volume."
            description: Run `kubectl -n monitoring logs statefulset/prometheus-monitoring`.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md#repair-a-store
