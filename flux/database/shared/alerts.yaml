apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: foundationdb-durability
  namespace: inferadb
spec:
  groups:
    - name: foundationdb-durability
      rules:
        # Longer than a node takes to upgrade: with three nodes, each drain uses up the tolerance.
        - alert: FoundationDBFaultToleranceLost
          expr: max(fdb_fault_tolerance_availability_nodes{namespace!~"${APP_NAMES}"}) < 1 or max(fdb_fault_tolerance_data_nodes{namespace!~"${APP_NAMES}"}) < 1
          for: 20m
          labels:
            severity: critical
            incident: redundancy
          annotations:
            summary: FoundationDB in ${CLUSTER_NAME} does not survive the loss of another node.
            description: Until the missing nodes are back, its logs may keep every write.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/fdb-cluster-recovery.md#survive-a-lost-zone
        - alert: FoundationDBCoordinatorsDegraded
          expr: min(fdb_coordinators_unreachable{namespace!~"${APP_NAMES}"}) > 0
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value }} coordinators in ${CLUSTER_NAME} are unreachable."
            description: The database stops if half of them are.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/fdb-cluster-recovery.md#replace-lost-coordinators
        - alert: FoundationDBBackupAgentsDown
          expr: max(fdb_backup_workers{namespace!~"${APP_NAMES}"}) == 0
          for: 10m
          labels:
            severity: critical
            incident: backup
          annotations:
            summary: No backup agent is working in ${CLUSTER_NAME}.
            description: Mutations stay in the database until its disks are full.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/fdb-restore.md#repair-a-backup-that-is-behind
        - alert: FoundationDBMutationsPilingUp
          expr: max(fdb_system_keys_bytes{namespace!~"${APP_NAMES}"}) > 5 * 2^30
          for: 10m
          labels:
            severity: critical
            incident: disk
          annotations:
            summary: "{{ $value | humanize1024 }}B of mutations wait for backup or DR agents."
            description: Start the agents, or abort the backup or the replication before the disks are full.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/fdb-cluster-recovery.md#free-disk-space
        - alert: FoundationDBBackupNotExpired
          expr: |
            time() - max(
              kube_cronjob_status_last_successful_time{cronjob="fdb-backup-expiry", namespace!~"${APP_NAMES}"} or kube_cronjob_created{cronjob="fdb-backup-expiry", namespace!~"${APP_NAMES}"}
            ) > 4 * 86400
          for: 1h
          labels:
            severity: warning
          annotations:
            summary: Old backup data has not been deleted for {{ $value | humanizeDuration }}.
            description: Read the log of the last Job of fdb-backup-expiry.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/fdb-restore.md#repair-a-backup-that-is-behind
        # 1 or 0 for the last finished run. The Job's status also covers a pod that was killed and could not report.
        - record: fdb_restore_test_success
          expr: |
            (
              max(kube_cronjob_status_last_successful_time{cronjob="fdb-restore-test", namespace!~"${APP_NAMES}"})
                >= bool max(kube_cronjob_status_last_schedule_time{cronjob="fdb-restore-test", namespace!~"${APP_NAMES}"})
              or 0 * max(kube_cronjob_status_last_schedule_time{cronjob="fdb-restore-test", namespace!~"${APP_NAMES}"})
            ) unless max(kube_cronjob_status_active{cronjob="fdb-restore-test", namespace!~"${APP_NAMES}"}) > 0
    - name: foundationdb-replication
      rules:
        - alert: FoundationDBRecoveryPointMissed
          expr: max(fdb_dr_lag_seconds{namespace!~"${APP_NAMES}"}) > 5
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: The standby region is {{ $value | humanizeDuration }} behind, and the objective is 5s.
            description: A failover would lose these commits.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/replication.md
        - alert: FoundationDBReplicationBehind
          expr: max(fdb_dr_lag_seconds{namespace!~"${APP_NAMES}"}) > 60
          for: 5m
          labels:
            severity: critical
            incident: replication
          annotations:
            summary: The standby region is {{ $value | humanizeDuration }} behind.
            description: A failover would lose these commits.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/replication.md
        - alert: FoundationDBFenced
          expr: max(fdb_fenced{namespace!~"${APP_NAMES}"}) == 1
          for: 5m
          labels:
            severity: critical
            incident: replication
          annotations:
            summary: The database of ${CLUSTER_NAME} has locked itself, because another region has newer data.
            description: It can neither serve nor take over. Do not unlock it.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/replication.md
