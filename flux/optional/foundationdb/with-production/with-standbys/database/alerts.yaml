# Staging may go without replication. The role `standby` removes this.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: foundationdb-replication-source
  namespace: inferadb
  labels:
    inferadb.com/database-role: active
spec:
  groups:
    - name: foundationdb-replication-source
      rules:
        # If the agents cannot reach this region, the lag does not grow: it disappears.
        - alert: FoundationDBReplicationLost
          expr: max(fdb_database_available{namespace!~"${APP_NAMES}"}) == 1 unless max(fdb_dr_lag_seconds{namespace!~"${APP_NAMES}"})
          for: 5m
          labels:
            severity: critical
            incident: replication
          annotations:
            summary: No standby copies the database of ${CLUSTER_NAME}.
            description: The standby still reports a complete copy, but its data gets older.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/replication.md
