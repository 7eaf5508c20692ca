apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: backup-copies
  namespace: monitoring
spec:
  groups:
    - name: backup-copies
      rules:
        - alert: BackupCopyOverdue
          expr: |
            time() - max(
              kube_cronjob_status_last_successful_time{cronjob="backup-copies", namespace!~"${APP_NAMES}"}
              or kube_cronjob_created{cronjob="backup-copies", namespace!~"${APP_NAMES}"}
            ) > 6 * 3600
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: No copy of the backups has succeeded for {{ $value | humanizeDuration }}.
            description: Read the log of the last Job in the namespace backup-copies.
            dashboard_url: ${DASHBOARD_URL/UID/nodes}
            runbook_url: ${RUNBOOKS_URL}/deleted-backups.md#repair-the-copies
