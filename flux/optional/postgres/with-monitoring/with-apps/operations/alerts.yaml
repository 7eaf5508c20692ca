apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: postgres-standbys
  namespace: monitoring
spec:
  groups:
    - name: postgres-standbys
      rules:
        # The primary knows of a standby that is gone or receives too little. Only the standby knows that it does not replay.
        - alert: PostgresStandbyStuck
          expr: |
            group by (namespace, pod, slot_name) (
              (cnpg_pg_replication_slots_active == 0 or cnpg_pg_replication_slots_pg_wal_lsn_diff > 2^30)
              and on (namespace, pod) cnpg_pg_replication_in_recovery == 0
            )
            or group by (namespace, pod) (cnpg_pg_replication_lag > 300)
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: A standby of PostgreSQL does not keep up at {{ $labels.namespace }}/{{ $labels.pod }}.
            description: It could not take over, and the primary keeps WAL for it. Run `kubectl -n {{ $labels.namespace }} get clusters.postgresql.cnpg.io`.
            dashboard_url: ${DASHBOARD_URL/UID/apps}
            runbook_url: ${RUNBOOKS_URL}/postgres.md#repair-a-standby
