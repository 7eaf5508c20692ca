apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: foundationdb-backups
  namespace: inferadb
spec:
  groups:
    - name: foundationdb-backups
      rules:
        - alert: FoundationDBBackupAgentsDown
          expr: max(fdb_backup_workers) == 0
          for: 10m
          labels:
            severity: critical
          annotations:
            summary: No backup agent is working.
            description: Mutations stay in the database until its disks are full. See docs/runbooks/fdb-restore.md.
        - alert: FoundationDBBackupStopped
          expr: max(fdb_backup_running) == 0 and max(fdb_backup_workers) > 0
          for: 30m
          labels:
            severity: critical
          annotations:
            summary: The continuous backup is not running.
            description: Read the log of the Deployment fdb-operator.
        - alert: FoundationDBBackupBehind
          expr: max(fdb_backup_lag_seconds) > 900
          for: 10m
          labels:
            severity: critical
          annotations:
            summary: The last restorable point is more than 15 minutes old.
            description: The agents may be unable to write to S3. See docs/runbooks/fdb-restore.md.
        - alert: FoundationDBMutationsPilingUp
          expr: max(fdb_system_keys_bytes) > 5 * 2^30
          for: 10m
          labels:
            severity: critical
          annotations:
            summary: More than 5 GiB of mutations wait for backup or DR agents.
            description: Start the agents, or abort the backup or the replication before the disks are full.
        - alert: FoundationDBBackupNotExpired
          expr: time() - max(kube_cronjob_status_last_successful_time{cronjob="fdb-backup-expiry"} or kube_cronjob_created{cronjob="fdb-backup-expiry"}) > 4 * 86400
          for: 1h
          labels:
            severity: warning
          annotations:
            summary: Old backup data has not been deleted for four days.
            description: Read the log of the last Job of fdb-backup-expiry.
        # 1 or 0 for the last finished run. The Job's status also covers a pod that was killed and could not report.
        - record: fdb_restore_test_success
          expr: >-
            (
              max(kube_cronjob_status_last_successful_time{cronjob="fdb-restore-test"})
                >= bool max(kube_cronjob_status_last_schedule_time{cronjob="fdb-restore-test"})
              or 0 * max(kube_cronjob_status_last_schedule_time{cronjob="fdb-restore-test"})
            ) unless max(kube_cronjob_status_active{cronjob="fdb-restore-test"}) > 0
        - alert: FoundationDBRestoreTestFailed
          expr: fdb_restore_test_success == 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: The backup could not be restored, or its data differs.
            description: Read the log of the last Job of fdb-restore-test.
        - alert: FoundationDBRestoreTestOverdue
          expr: time() - max(kube_cronjob_status_last_schedule_time{cronjob="fdb-restore-test"} or kube_cronjob_created{cronjob="fdb-restore-test"}) > 35 * 86400
          for: 1h
          labels:
            severity: warning
          annotations:
            summary: No restore test has started for 35 days.
            description: Check whether the CronJob fdb-restore-test is suspended.
    - name: foundationdb-replication
      rules:
        - alert: FoundationDBReplicationBehind
          expr: max(fdb_dr_lag_seconds) > 60
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: The standby region is more than a minute behind.
            description: A failover would lose these commits. See docs/runbooks/region-failover.md.
