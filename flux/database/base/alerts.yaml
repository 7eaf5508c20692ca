# flux/plugins/agent/src/status/metrics.rs defines the metrics fdb_*, except the operator's fdb_operator_*.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: foundationdb
  namespace: inferadb
spec:
  groups:
    - name: foundationdb
      rules:
        - alert: FoundationDBUnavailable
          expr: max(fdb_database_available{namespace!~"${APP_NAMES}"}) == 0
          for: 2m
          labels:
            severity: critical
            incident: serving
          annotations:
            summary: FoundationDB in ${CLUSTER_NAME} is unavailable.
            description: Check the pods, and `status details` in fdbcli.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/fdb-cluster-recovery.md
        - alert: FoundationDBStatusMissing
          expr: absent(fdb_status_timestamp_seconds{namespace!~"${APP_NAMES}"}) or time() - max(fdb_status_timestamp_seconds{namespace!~"${APP_NAMES}"}) > 180
          for: 10m
          labels:
            severity: critical
            incident: monitoring
          annotations:
            summary: The status of FoundationDB in ${CLUSTER_NAME} is unknown, so its other alerts cannot fire.
            description: Check the Deployment fdb-status.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md
        # An alert cannot compare a missing value. The agent leaves out what `status json` does not have.
        - alert: FoundationDBStatusIncomplete
          expr: |
            max(fdb_status_timestamp_seconds{namespace!~"${APP_NAMES}"}) unless max(fdb_database_available{namespace!~"${APP_NAMES}"}) == 0 unless (
              max(fdb_database_available{namespace!~"${APP_NAMES}"}) and max(fdb_data_healthy{namespace!~"${APP_NAMES}"}) and max(fdb_least_free_disk_ratio{namespace!~"${APP_NAMES}"}) and max(fdb_system_keys_bytes{namespace!~"${APP_NAMES}"})
              and max(fdb_fault_tolerance_availability_nodes{namespace!~"${APP_NAMES}"}) and max(fdb_fault_tolerance_data_nodes{namespace!~"${APP_NAMES}"})
              and max(fdb_coordinators_unreachable{namespace!~"${APP_NAMES}"}) and max(fdb_read_probe_success{namespace!~"${APP_NAMES}"}) and max(fdb_commit_probe_success{namespace!~"${APP_NAMES}"})
              and max(fdb_backup_workers{namespace!~"${APP_NAMES}"}) and max(fdb_backup_running{namespace!~"${APP_NAMES}"}) and max(fdb_dr_complete_copy{namespace!~"${APP_NAMES}"}) and max(fdb_fenced{namespace!~"${APP_NAMES}"})
              and max(fdb_ca_expiration_timestamp_seconds{namespace!~"${APP_NAMES}"}) and max(fdb_worst_log_queue_bytes{namespace!~"${APP_NAMES}"})
              and max(fdb_transactions_committed_total{namespace!~"${APP_NAMES}"}) and max(fdb_transactions_conflicted_total{namespace!~"${APP_NAMES}"})
            )
          for: 15m
          labels:
            severity: critical
            incident: monitoring
          annotations:
            summary: The status of FoundationDB in ${CLUSTER_NAME} is incomplete, so some of its alerts cannot fire.
            description: Read the messages of `status details` in fdbcli.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/fdb-cluster-recovery.md
        - alert: FoundationDBServerRestarting
          expr: round(sum by (pod) (increase(fdbkubernetesmonitor_restart_count{namespace!~"${APP_NAMES}"}[30m]))) > 3
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: The server in {{ $labels.pod }} has restarted {{ $value | humanize }} times in 30 minutes.
            description: Its pod stays ready. Read its log.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/fdb-cluster-recovery.md
        - alert: FoundationDBDegraded
          expr: max(fdb_data_healthy{namespace!~"${APP_NAMES}"}) == 0
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: Some data in ${CLUSTER_NAME} has fewer replicas than configured.
            description: Replace failed nodes of the pool `database`.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/fdb-cluster-recovery.md
        - alert: FoundationDBDiskFilling
          expr: min(fdb_least_free_disk_ratio{namespace!~"${APP_NAMES}"}) < 0.2
          for: 10m
          labels:
            severity: critical
            incident: disk
          annotations:
            summary: Only {{ $value | humanizePercentage }} of a volume of FoundationDB is free.
            description: FoundationDB stops accepting writes at 5%.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/fdb-cluster-recovery.md#free-disk-space
        - alert: FoundationDBNotReconciled
          expr: max(fdb_operator_cluster_reconciled_status{namespace!~"${APP_NAMES}"}) == 0 or absent(fdb_operator_cluster_reconciled_status{namespace!~"${APP_NAMES}"})
          for: 2h
          labels:
            severity: warning
          annotations:
            summary: The operator in ${CLUSTER_NAME} has not finished a change or a replacement.
            description: Read the log of the Deployment fdb-operator.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/fdb-cluster-recovery.md
        - alert: FoundationDBTransactionsConflict
          expr: |
            (max(rate(fdb_transactions_conflicted_total{namespace!~"${APP_NAMES}"}[5m])) > 1)
            / max(rate(fdb_transactions_conflicted_total{namespace!~"${APP_NAMES}"}[5m]) + rate(fdb_transactions_committed_total{namespace!~"${APP_NAMES}"}[5m])) > 0.1
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value | humanizePercentage }} of the transactions in ${CLUSTER_NAME} conflict."
            description: Clients write the same keys at once, and each retry makes them slower.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/fdb-cluster-recovery.md#reduce-the-load
        # A queue stays at 1.5 GB while a storage server is down, because the rest goes to disk (TLOG_SPILL_THRESHOLD).
        - alert: FoundationDBLogQueueHigh
          expr: max(fdb_worst_log_queue_bytes{namespace!~"${APP_NAMES}"}) > 1.8e9
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: A log server in ${CLUSTER_NAME} holds {{ $value | humanize }}B in its queue.
            description: FoundationDB throttles all transactions from 2 GB.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/fdb-cluster-recovery.md#reduce-the-load
        - alert: FoundationDBCANotRotated
          expr: min(fdb_ca_expiration_timestamp_seconds{namespace!~"${APP_NAMES}"}) - time() < 90 * 86400
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: The database's CA expires in {{ $value | humanizeDuration }}.
            description: Nothing renews it. Schedule its rotation.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/certificate-rotation.md
        - alert: FoundationDBCAExpiring
          expr: min(fdb_ca_expiration_timestamp_seconds{namespace!~"${APP_NAMES}"}) - time() < 7 * 86400
          for: 15m
          labels:
            severity: critical
            incident: database-ca
          annotations:
            summary: The database's CA expires in {{ $value | humanizeDuration }}.
            description: The database will then stop in all regions. Rotate the CA now.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/certificate-rotation.md
