apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: postgres
  namespace: monitoring
spec:
  groups:
    - name: postgres
      rules:
        - alert: PostgresBackupFailed
          expr: |
            max by (namespace) (barman_cloud_cloudnative_pg_io_last_failed_backup_timestamp)
            > max by (namespace) (barman_cloud_cloudnative_pg_io_last_available_backup_timestamp)
          for: 5m
          labels:
            severity: critical
            incident: namespace-{{ $labels.namespace }}/PostgresBackupFailed
          annotations:
            summary: The last backup of PostgreSQL in {{ $labels.namespace }} has failed.
            description: Read the error of the newest Backup, and start another one.
            dashboard_url: ${DASHBOARD_URL/UID/apps}
            runbook_url: ${RUNBOOKS_URL}/postgres.md#repair-the-backups
        # Also without the plugin, which then reports nothing.
        - alert: PostgresBackupOld
          expr: |
            group by (namespace) (cnpg_collector_up)
            unless on (namespace) time() - barman_cloud_cloudnative_pg_io_last_available_backup_timestamp < 26 * 3600
          for: 1h
          labels:
            severity: critical
            incident: namespace-{{ $labels.namespace }}/PostgresBackupOld
          annotations:
            summary: PostgreSQL in {{ $labels.namespace }} has no backup from the last 26 hours.
            description: Check that its Cluster has the plugin and a ScheduledBackup.
            dashboard_url: ${DASHBOARD_URL/UID/apps}
            runbook_url: ${RUNBOOKS_URL}/postgres.md#repair-the-backups
        - alert: PostgresArchivingStalled
          expr: |
            max by (namespace) (
              cnpg_collector_pg_wal_archive_status{value="ready"} > 0
              unless on (namespace, pod) increase(cnpg_pg_stat_archiver_archived_count[5m]) > 0
            )
          for: 10m
          labels:
            severity: critical
            incident: namespace-{{ $labels.namespace }}/PostgresArchivingStalled
          annotations:
            summary: PostgreSQL in {{ $labels.namespace }} cannot archive {{ $value | humanize }} WAL files.
            description: A restore would lack the newest writes, and the volume fills up.
            dashboard_url: ${DASHBOARD_URL/UID/apps}
            runbook_url: ${RUNBOOKS_URL}/postgres.md#repair-the-backups
