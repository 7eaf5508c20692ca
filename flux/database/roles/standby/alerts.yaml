apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: foundationdb-standby
  namespace: inferadb
spec:
  groups:
    - name: foundationdb-standby
      rules:
        - alert: FoundationDBReplicationStopped
          expr: max(fdb_dr_complete_copy) == 0
          for: 15m
          labels:
            severity: critical
          annotations:
            summary: This standby does not receive a complete copy of the active region.
            description: The agents are down, or the replication has not finished its first copy. See docs/runbooks/region-failover.md.
