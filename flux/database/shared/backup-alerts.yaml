# A standby has no backup of its own, so ../roles/standby removes this.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: foundationdb-backups
  namespace: inferadb
  labels:
    inferadb.com/database-role: active
spec:
  groups:
    - name: foundationdb-backups
      rules:
        - alert: FoundationDBBackupStopped
          expr: max(fdb_backup_running{namespace!~"${APP_NAMES}"}) == 0 and max(fdb_backup_workers{namespace!~"${APP_NAMES}"}) > 0
          for: 30m
          labels:
            severity: critical
            incident: backup
          annotations:
            summary: The continuous backup of ${CLUSTER_NAME} is not running.
            description: Finish an interrupted failover or restore, or read the log of the Deployment fdb-backup-agent.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/fdb-restore.md#repair-a-backup-that-is-behind
        - alert: FoundationDBBackupBehind
          expr: max(fdb_backup_lag_seconds{namespace!~"${APP_NAMES}"}) > 900
          for: 10m
          labels:
            severity: critical
            incident: backup
          annotations:
            summary: The last restorable point is {{ $value | humanizeDuration }} old.
            description: The agents may be unable to write to S3.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/fdb-restore.md#repair-a-backup-that-is-behind
        - alert: FoundationDBBackupNotRestorable
          expr: max(fdb_backup_running{namespace!~"${APP_NAMES}"}) == 1 unless (max(fdb_backup_lag_seconds{namespace!~"${APP_NAMES}"}) and max(fdb_backup_restorable{namespace!~"${APP_NAMES}"}) == 1)
          for: 2h
          labels:
            severity: critical
            incident: backup
          annotations:
            summary: The backup of ${CLUSTER_NAME} runs, but has no restorable point.
            description: Its first snapshot has not finished.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/fdb-restore.md#repair-a-backup-that-is-behind
        # The check runs daily, for at most two hours. This also covers one that is suspended or cannot start.
        - alert: FoundationDBBackupCheckFailed
          expr: |
            time() - max(
              kube_cronjob_status_last_successful_time{cronjob="fdb-backup-check", namespace!~"${APP_NAMES}"} or kube_cronjob_created{cronjob="fdb-backup-check", namespace!~"${APP_NAMES}"}
            ) > 26 * 3600
          for: 5m
          labels:
            severity: critical
            incident: backup
          annotations:
            summary: The backups in the bucket of ${CLUSTER_NAME} and its replica have not passed their daily check.
            description: Files may be missing, hidden or overwritten. Read the log of the last Job of fdb-backup-check.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/fdb-restore.md#investigate-a-failed-check
        - alert: FoundationDBRestoreTestFailed
          expr: fdb_restore_test_success{namespace!~"${APP_NAMES}"} == 0
          for: 5m
          labels:
            severity: critical
            incident: backup
          annotations:
            summary: The backup of ${CLUSTER_NAME} could not be restored, or its data differs.
            description: Read the log of the last Job of fdb-restore-test.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/fdb-restore.md#test-the-backup
        - alert: FoundationDBRestoreTestOverdue
          expr: |
            time() - max(
              kube_cronjob_status_last_schedule_time{cronjob="fdb-restore-test", namespace!~"${APP_NAMES}"} or kube_cronjob_created{cronjob="fdb-restore-test", namespace!~"${APP_NAMES}"}
            ) > 35 * 86400
          for: 1h
          labels:
            severity: warning
          annotations:
            summary: No restore test has started for {{ $value | humanizeDuration }}.
            description: Check whether the CronJob fdb-restore-test is suspended.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/fdb-restore.md#test-the-backup
