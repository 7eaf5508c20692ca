# ../scripts/status.jq defines the metrics fdb_*, except the operator's fdb_operator_*.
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
          expr: max(fdb_database_available) == 0
          for: 2m
          labels:
            severity: critical
          annotations:
            summary: FoundationDB is unavailable.
            description: Check the pods, and `status details` in fdbcli.
        - alert: FoundationDBStatusMissing
          expr: absent(fdb_status_timestamp_seconds) or time() - max(fdb_status_timestamp_seconds) > 180
          for: 10m
          labels:
            severity: critical
          annotations:
            summary: The status of FoundationDB is unknown, so its other alerts cannot fire.
            description: Check the Deployment fdb-status.
        - alert: FoundationDBDegraded
          expr: max(fdb_data_healthy) == 0
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: Some data has fewer replicas than configured.
            description: Replace failed nodes of the pool `database`.
        - alert: FoundationDBDiskFilling
          expr: min(fdb_least_free_disk_ratio) < 0.2
          for: 10m
          labels:
            severity: critical
          annotations:
            summary: A volume of FoundationDB is more than 80% full.
            description: FoundationDB stops accepting writes at 95%. Raise FDB_VOLUME_SIZE.
        - alert: FoundationDBNotReconciled
          expr: max(fdb_operator_cluster_reconciled_status) == 0 or absent(fdb_operator_cluster_reconciled_status)
          for: 2h
          labels:
            severity: warning
          annotations:
            summary: The operator has not finished a change or a replacement.
            description: Read the log of the Deployment fdb-operator.
