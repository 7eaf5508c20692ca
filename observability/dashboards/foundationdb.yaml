title: FoundationDB
question: Is the data available, backed up and replicated?
folder: foundationdb/with-dashboards/operations
panels:
  - title: Available
    unit: bool
    legend: "available"
    query: max(fdb_database_available{cluster="$cluster"})
  - title: All data has its replicas
    unit: bool
    legend: "healthy"
    query: max(fdb_data_healthy{cluster="$cluster"})
  - title: Failed probes
    unit: percentunit
    legend: "{{sloth_slo}}"
    query: slo:sli_error:ratio_rate5m{cluster="$cluster", sloth_service="foundationdb"}
  - title: Free space of the fullest volume
    unit: percentunit
    legend: "free"
    query: min(fdb_least_free_disk_ratio{cluster="$cluster"})
  - title: Age of the last restorable point
    unit: s
    legend: "age"
    query: max(fdb_backup_lag_seconds{cluster="$cluster"})
  - title: Last restore test passed
    unit: bool
    legend: "passed"
    query: fdb_restore_test_success{cluster="$cluster"}
  - title: A standby copies this database
    unit: bool
    legend: "copied"
    query: group(fdb_dr_lag_seconds{cluster="$cluster"}) or 0 * group(fdb_database_available{cluster="$cluster"})
  - title: Replication lag
    unit: s
    legend: "lag"
    query: max(fdb_dr_lag_seconds{cluster="$cluster"})
  - title: Mutations that wait for agents
    unit: bytes
    legend: "waiting"
    query: max(fdb_system_keys_bytes{cluster="$cluster"})
  - title: Backup workers
    unit: short
    legend: "workers"
    query: max(fdb_backup_workers{cluster="$cluster"})
  - title: Age of the heartbeat, or of a standby's copy
    unit: s
    legend: "age"
    query: min(fdb_heartbeat_age_seconds{cluster="$cluster"})
  - title: Nodes that can fail
    unit: short
    legend: "nodes"
    query: max(fdb_fault_tolerance_availability_nodes{cluster="$cluster"})
  - title: Commits
    unit: ops
    legend: "commits"
    query: max(rate(fdb_transactions_committed_total{cluster="$cluster"}[5m]))
  - title: Commit latency
    unit: s
    legend: "probe"
    query: max(fdb_commit_probe_seconds{cluster="$cluster"})
  - title: Longest queue of a log
    unit: bytes
    legend: "queue"
    query: max(fdb_worst_log_queue_bytes{cluster="$cluster"})
  - title: Size of the data
    unit: bytes
    legend: "data"
    query: max(fdb_data_bytes{cluster="$cluster"})
