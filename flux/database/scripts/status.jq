# Turns `status json` into Prometheus metrics. Fields: apple/foundationdb 7.3.79, fdbclient/Schemas.cpp, and `getLayerStatus` in
# fdbbackup/backup.actor.cpp. Agents write `layers` themselves, and their entries expire two minutes after they stop.
def flag: if . then 1 else 0 end;
def from_hex: reduce explode[] as $digit (0; . * 16 + $digit - (if $digit < 97 then 48 else 87 end));
def stamp: env.STAMP // "" | select(test("^[0-9a-f]{16}[.][0-9]+[.]")) | split(".");

([.client.coordinators.coordinators[]? | select(.reachable | not)] | length) as $unreachable
| {
  fdb_status_timestamp_seconds: (now | floor),
  fdb_ca_expiration_timestamp_seconds: ((env.CA_EXPIRY | values | tonumber) // null),
  fdb_database_available: (.client.database_status.available | flag),
  fdb_coordinators: (.client.coordinators.coordinators | length),
  fdb_coordinators_unreachable: $unreachable,
  fdb_fully_recovered: (.cluster.recovery_state.name == "fully_recovered" | flag),
  # A probe that fails or takes five seconds has no field (`doProbe` in fdbserver/Status.actor.cpp).
  fdb_read_probe_success: (.cluster.latency_probe.read_seconds | flag),
  fdb_commit_probe_success: (.cluster.latency_probe.commit_seconds | flag)
} + if .client.database_status.available then .cluster | {
  fdb_database_locked: (.database_lock_state.locked | flag),
  fdb_identity: ((stamp[0][:8] | from_hex) // null),
  fdb_epoch: ((stamp[1] | tonumber) // null),
  fdb_fenced: ((env.FENCED | values | tonumber) // null),
  fdb_data_healthy: (.data.state.healthy | flag),
  # What FoundationDB calls a zone is a node here.
  fdb_fault_tolerance_availability_nodes: .fault_tolerance.max_zone_failures_without_losing_availability,
  fdb_fault_tolerance_data_nodes: .fault_tolerance.max_zone_failures_without_losing_data,
  # A storage server that has just returned counts as a replica before it has caught up.
  fdb_drain_allowed: (.data.state.healthy and .recovery_state.name == "fully_recovered" and $unreachable == 0
    and (.qos.worst_data_lag_storage_server.seconds // infinite) < 10 | flag),
  fdb_read_probe_seconds: .latency_probe.read_seconds,
  fdb_commit_probe_seconds: .latency_probe.commit_seconds,
  fdb_transaction_start_probe_seconds: .latency_probe.transaction_start_seconds,
  fdb_transactions_committed_total: .workload.transactions.committed.counter,
  fdb_transactions_conflicted_total: .workload.transactions.conflicted.counter,
  fdb_worst_log_queue_bytes: .qos.worst_queue_bytes_log_server,
  fdb_worst_storage_queue_bytes: .qos.worst_queue_bytes_storage_server,
  fdb_data_bytes: .data.total_kv_size_bytes,
  fdb_least_free_disk_ratio: ([.processes[]? | select(any(.roles[]?; .role == "storage" or .role == "log")) | .disk
    | select(.total_bytes > 0) | .free_bytes / .total_bytes] | min),
  # Includes the mutations that backup and DR agents have not copied yet.
  fdb_system_keys_bytes: .data.system_kv_size_bytes,
  # Paused agents have no workers.
  fdb_backup_workers: (.layers.backup.total_workers // 0),
  fdb_backup_running: (.layers.backup.tags.default.running_backup | flag),
  fdb_backup_restorable: (.layers.backup.tags.default.running_backup_is_restorable | flag),
  fdb_backup_lag_seconds: (.layers.backup.tags.default | if .running_backup then .last_restorable_seconds_behind else null end),
  # Only the source knows the lag: the destination's value compares the versions of two databases.
  fdb_dr_lag_seconds: ([.layers.dr_backup.tags[]? | objects | select(.running_backup_is_restorable) | .seconds_behind] | max),
  # It stays 1 if the link is cut. Only the heartbeat tells a standby how old its copy is.
  fdb_dr_complete_copy: (.layers.dr_backup_dest | .total_workers > 0 and any(.tags[]? | objects; .running_backup_is_restorable) | flag),
  fdb_heartbeat_age_seconds: (env.HEARTBEAT // "" | if test("^[0-9]+$") then (now * 1000 - tonumber | floor) / 1000 else null end)
} else {} end
| to_entries[] | select(.value != null)
| "# TYPE \(.key) \(if .key | endswith("_total") then "counter" else "gauge" end)\n\(.key) \(.value)"
