# For each alert, a change to healthy.txt that makes it fire, and a similar one that does not. series_test.go has the syntax.
# A semicolon separates changes.
AlertmanagerConfigRejected:
  fires: alertmanager_config_last_reload_successful = 0
  silent: alertmanager_config_last_reload_successful = 0 for 10m
AutoscalerAtMaximum:
  fires: kube_horizontalpodautoscaler_status_desired_replicas = 15
  silent: kube_horizontalpodautoscaler_spec_max_replicas = 2
BreakGlassAccessUsed:
  fires: audit_break_glass_requests_total = 0.1
  silent: audit_break_glass_requests_total = absent
CanaryFailed:
  # A healthy Canary with the same name in another namespace must not hide it.
  fires: >-
    flagger_canary_status = 2; kube_canary_applied_info = absent; kube_canary_applied_info{spec="new"} = 1;
    {__name__=~"kube_canary_.+", namespace="shop"} = 1
  silent: flagger_canary_status = 2 # after the revert
CanaryStuck:
  fires: flagger_canary_status = 0
  silent: flagger_canary_status = 0 for 20m
CertificateExpiring:
  fires: certmanager_certificate_expiration_timestamp_seconds = now+1d
  silent: certmanager_certificate_expiration_timestamp_seconds = 0
CertificateNotReady:
  fires: certmanager_certificate_ready_status = 0
  silent: certmanager_certificate_ready_status = 0 for 10m
CertificateNotRenewed:
  fires: certmanager_certificate_renewal_timestamp_seconds = now-2h
  silent: certmanager_certificate_renewal_timestamp_seconds = now-10m
ChecksFailing:
  fires: inferadb_probe_success = 0
  silent: inferadb_probe_success = 0 for 1m
CollectorMissing:
  fires: up{job=~"alloy/alloy|node-exporter/node-exporter|monitoring/opencost|public-endpoint"} = absent
  silent: up{job="alloy/alloy"} = absent for 10m
ControlAvailabilityBudgetBurn:
  fires: envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-control.+", envoy_response_code="500"} = 5
  silent: envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-control.+", envoy_response_code="500"} = 0.005
ControlPlaneComponentDown:
  fires: up{job="kube-scheduler"} = 0
  silent: up{job="kube-scheduler"} = 0 for 5m
DaemonSetDegraded:
  fires: kube_daemonset_status_number_unavailable = 1
  silent: kube_daemonset_status_number_unavailable = 1 for 10m
DashboardErrors:
  fires: envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-dashboard.+", envoy_response_code="500"} = 1
  silent: envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-dashboard.+", envoy_response_code="500"} = 0.3
DeploymentDegraded:
  fires: kube_deployment_status_replicas_available{deployment="inferadb-engine-primary"} = 1
  silent: kube_deployment_status_replicas_available{deployment="inferadb-engine-primary"} = 1 for 10m
EngineAvailabilityBudgetBurn:
  fires: envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-engine.+", envoy_response_code="500"} = 50
  silent: envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-engine.+", envoy_response_code="401"} = 50
EngineLatencyBudgetBurn:
  fires: envoy_cluster_upstream_rq_time_bucket{le=~"100.0|200.0"} = 10
  silent: envoy_cluster_upstream_rq_time_bucket{le="100.0"} = 0
EtcdDatabaseFilling:
  fires: etcd_mvcc_db_total_size_in_bytes = 1.7e9
  silent: etcd_mvcc_db_total_size_in_bytes = 1.5e9
EtcdDiskSlow:
  fires: etcd_disk_wal_fsync_duration_seconds_bucket{le=~"0.+"} = 5
  silent: etcd_disk_wal_fsync_duration_seconds_bucket{le=~"0.+"} = 9.95
EtcdMemberDown:
  fires: etcd_server_has_leader{instance="a"} = absent
  silent: etcd_server_has_leader{instance="a"} = absent for 10m
EtcdNoQuorum:
  fires: etcd_server_has_leader = 0
  silent: etcd_server_has_leader{instance="a"} = 0
EtcdRefusesWrites:
  fires: apiserver_request_total{code="500"} = 100
  silent: apiserver_request_total{code="500"} = 100 for 30s
EtcdSnapshotOverdue:
  fires: kube_cronjob_status_last_successful_time{cronjob="etcd-snapshots"} = absent
  silent: kube_cronjob_status_last_successful_time{cronjob="etcd-snapshots"} = absent; kube_cronjob_spec_suspend = 1
ExternalSecretNotSynced:
  fires: externalsecret_status_condition = 1
  silent: externalsecret_status_condition = 1 for 10m
FluxCannotFetch:
  fires: flux_resource_info{kind="GitRepository"} = 1
  silent: flux_resource_info{kind="GitRepository"} = 1 for 2h
FluxResourceNotReady:
  fires: flux_resource_info{ready="Unknown", suspended="False"} = 1
  silent: flux_resource_info{ready="Unknown", suspended="False"} = 1 for 15m
FluxResourceSuspended:
  fires: flux_resource_info{suspended="True"} = 1
  silent: flux_resource_info{suspended="True"} = 1 for 2h
FoundationDBBackupAgentsDown:
  fires: fdb_backup_workers = 0
  silent: fdb_backup_workers = absent
FoundationDBBackupBehind:
  fires: fdb_backup_lag_seconds = 1000
  silent: fdb_backup_lag_seconds = 800
FoundationDBBackupCheckFailed:
  fires: kube_cronjob_status_last_successful_time{cronjob="fdb-backup-check"} = now-27h
  silent: kube_cronjob_status_last_successful_time{cronjob="fdb-backup-check"} = now-25h
FoundationDBBackupNotExpired:
  fires: kube_cronjob_status_last_successful_time{cronjob="fdb-backup-expiry"} = now-5d
  silent: kube_cronjob_status_last_successful_time{cronjob="fdb-backup-expiry"} = now-3d
FoundationDBBackupNotRestorable:
  fires: fdb_backup_lag_seconds = absent
  silent: fdb_backup_lag_seconds = absent for 1h
FoundationDBBackupStopped:
  fires: fdb_backup_running = 0
  silent: '{__name__=~"fdb_backup_(running|workers)"} = 0'
FoundationDBCAExpiring:
  fires: fdb_ca_expiration_timestamp_seconds = now+6d
  silent: fdb_ca_expiration_timestamp_seconds = now+8d
FoundationDBCANotRotated:
  fires: fdb_ca_expiration_timestamp_seconds = now+89d
  silent: fdb_ca_expiration_timestamp_seconds = now+91d
FoundationDBCoordinatorsDegraded:
  fires: fdb_coordinators_unreachable = 1
  silent: fdb_coordinators_unreachable = 1 for 20m
FoundationDBDegraded:
  fires: fdb_data_healthy = 0
  silent: fdb_data_healthy = 0 for 20m
FoundationDBDiskFilling:
  fires: fdb_least_free_disk_ratio = 0.19
  silent: fdb_least_free_disk_ratio = 0.21
FoundationDBFaultToleranceLost:
  fires: fdb_fault_tolerance_availability_nodes = 0
  silent: fdb_fault_tolerance_availability_nodes = 0 for 15m
FoundationDBFenced:
  fires: fdb_fenced = 1
  silent: fdb_fenced = 1 for 3m
FoundationDBLogQueueHigh:
  fires: fdb_worst_log_queue_bytes = 2.4e9
  silent: fdb_worst_log_queue_bytes = 1.6e9
FoundationDBMutationsPilingUp:
  fires: fdb_system_keys_bytes = 6e9
  silent: fdb_system_keys_bytes = 5e9
FoundationDBNotReconciled:
  fires: fdb_operator_cluster_reconciled_status = 0
  silent: fdb_operator_cluster_reconciled_status = 0 for 1h
FoundationDBReadBudgetBurn:
  fires: fdb_read_probe_success = 0
  silent: fdb_commit_probe_success = 0
FoundationDBRecoveryPointMissed:
  fires: fdb_dr_lag_seconds = 6
  silent: fdb_dr_lag_seconds = 4
FoundationDBReplicationBehind:
  fires: fdb_dr_lag_seconds = 70
  silent: fdb_dr_lag_seconds = 50
FoundationDBReplicationLost:
  fires: fdb_dr_lag_seconds = absent
  silent: fdb_dr_lag_seconds = absent for 3m
FoundationDBReplicationRelayed:
  fires: tailscaled_inbound_bytes_total{path="derp"} = 20000
  silent: tailscaled_inbound_bytes_total{path="derp"} = 100
FoundationDBReplicationStale:
  fires: fdb_heartbeat_age_seconds = absent
  silent: fdb_heartbeat_age_seconds = 50
FoundationDBReplicationStopped:
  fires: fdb_dr_complete_copy = 0
  silent: fdb_dr_complete_copy = 0 for 10m
FoundationDBRestoreTestFailed:
  fires: kube_cronjob_status_last_successful_time{cronjob="fdb-restore-test"} = now-30d
  silent: '{__name__=~"kube_cronjob_status_last_.+"} = absent'
FoundationDBRestoreTestOverdue:
  fires: kube_cronjob_status_last_schedule_time{cronjob="fdb-restore-test"} = now-36d
  silent: kube_cronjob_status_last_schedule_time{cronjob="fdb-restore-test"} = now-31d
FoundationDBServerRestarting:
  fires: fdbkubernetesmonitor_restart_count = 0.02
  silent: fdbkubernetesmonitor_restart_count = 0.001
FoundationDBStandbyOutdated:
  fires: region_gate_outdated = 1
  silent: region_gate_outdated = 1 for 3m
FoundationDBStatusIncomplete:
  fires: fdb_least_free_disk_ratio = absent
  silent: fdb_status_timestamp_seconds = absent
FoundationDBStatusMissing:
  fires: fdb_status_timestamp_seconds = now-5m
  silent: fdb_status_timestamp_seconds = absent for 6m
FoundationDBTransactionsConflict:
  fires: fdb_transactions_conflicted_total = 7
  silent: fdb_transactions_conflicted_total = 5
FoundationDBUnavailable:
  fires: fdb_database_available = 0
  silent: fdb_database_available = 0 for 1m
FoundationDBWriteBudgetBurn:
  fires: fdb_commit_probe_success = 0
  silent: fdb_read_probe_success = 0
GatewayDown:
  fires: up{job="envoy-gateway-system/envoy-public"} = 0
  silent: up{instance="a"} = 0
GatewayErrors:
  fires: envoy_http_downstream_rq_xx{envoy_response_code_class="5"} = 100
  silent: envoy_http_downstream_rq_xx{envoy_response_code_class="5"} = 100; envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-engine.+", envoy_response_code="500"} = 100
HighRateLimitHits:
  fires: envoy_cluster_ratelimit_over_limit{envoy_cluster_name!~".+watches.+"} = 150
  silent: envoy_cluster_ratelimit_over_limit{envoy_cluster_name!~".+watches.+"} = 90
ImageVulnerable:
  fires: trivy_image_vulnerabilities{severity="Critical"} = 1
  silent: trivy_image_vulnerabilities{severity="High"} = 9
KubernetesAPIDown:
  fires: up{job="apiserver"} = 0
  silent: up{instance=~"a|b"} = 0
LatencyNotMeasured:
  fires: envoy_cluster_upstream_rq_time_bucket{le="200.0"} = absent
  silent: envoy_cluster_upstream_rq_time_bucket = absent
LogsDelayed:
  fires: loki_write_batch_retries_total = 0.02; loki_write_sent_entries_total = 0
  silent: loki_write_batch_retries_total = 0.02 # a rate limit
LogsDropped:
  fires: loki_write_dropped_entries_total = 5
  silent: loki_write_dropped_entries_total = 5 for 2m
LogsNotStored:
  fires: loki_ingester_chunks_flush_failures_total = 0.1
  silent: loki_ingester_chunks_flush_failures_total = 0.1 for 2m
MetricsNotStored:
  fires: prometheus_tsdb_compactions_failed_total = 0.02
  silent: prometheus_tsdb_compactions_failed_total = 0.02 for 2m
NamespaceCostSpike:
  fires: container_cpu_allocation = 4
  silent: container_cpu_allocation = 1.4
NodeDiskFilling:
  fires: node_filesystem_avail_bytes = 1.4e10
  silent: node_filesystem_avail_bytes = 1.6e10
NodeMemoryLow:
  fires: node_memory_MemAvailable_bytes = 4e8
  silent: node_memory_MemAvailable_bytes = 6e8
NodeNotReady:
  fires: kube_node_status_condition{node="general-b"} = 0
  silent: kube_node_status_condition{node="general-b"} = 0 for 10m
NodeUnderPressure:
  fires: kube_node_status_condition{condition="DiskPressure"} = 1
  silent: kube_node_status_condition{condition="DiskPressure"} = 1 for 5m
NodesNotAdded:
  fires: cluster_autoscaler_failed_scale_ups_total = 0.03 for 1m; cluster_autoscaler_unschedulable_pods_count = 2
  silent: cluster_autoscaler_failed_scale_ups_total = 0.03 for 1m; cluster_autoscaler_unschedulable_pods_count = 2 for 5m
NotificationsFailing:
  fires: alertmanager_notifications_failed_total = 0.01
  silent: alertmanager_notifications_failed_total = 0
PodCrashLooping:
  fires: kube_pod_container_status_restarts_total = 0.01
  silent: kube_pod_container_status_restarts_total = 0.001
PoolFull:
  fires: envoy_cluster_upstream_rq_active_overflow = 1
  silent: envoy_cluster_upstream_rq_total = 4000
ProbeMissing:
  fires: inferadb_probe_timestamp_seconds = now-5m
  silent: inferadb_probe_timestamp_seconds = absent for 6m
PrometheusConfigRejected:
  fires: prometheus_config_last_reload_successful = 0
  silent: prometheus_config_last_reload_successful = 0 for 10m
PrometheusRulesFailing:
  fires: prometheus_rule_evaluation_failures_total = 0.03
  silent: prometheus_rule_evaluation_failures_total = 0.03 for 2m
PublicEndpointDown:
  fires: probe_success = 0
  silent: probe_success = 0 for 2m
PushRejected:
  fires: push_failure_time_seconds = now-10m
  silent: push_failure_time_seconds = 0
RateLimitServiceDown:
  fires: up{job="envoy-gateway-system/envoy-ratelimit"} = absent
  silent: up{instance="a"} = 0
RateLimitsNotEnforced:
  fires: envoy_cluster_ratelimit_failure_mode_allowed = 5
  silent: envoy_cluster_ratelimit_failure_mode_allowed = 0.5
RegionGateNotOpen:
  fires: region_gate_open = 0
  silent: region_gate_open = absent for 5m
RegionMetricsMissing:
  fires: thanos_store_nodes_grpc_connections{ip_port=~".+sfo1.+"} = absent
  silent: thanos_store_nodes_grpc_connections{ip_port=~".+nyc1.+"} = absent
RequestsRefused:
  fires: envoy_http_downstream_rq_xx{envoy_response_code_class="4"} = 100; envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-engine.+", envoy_response_code="200"} = 0.1
  silent: envoy_http_downstream_rq_xx{envoy_response_code_class="4"} = 500 # a scanner
ServiceDown:
  fires: kube_deployment_status_replicas_available{deployment="inferadb-engine-primary"} = 0
  silent: kube_deployment_status_replicas_available{deployment="inferadb-engine-primary"} = 1
ServiceUnavailable:
  fires: envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-engine.+", envoy_response_code="503"} = 10
  silent: envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-engine.+", envoy_response_code="500"} = 10
SpotFallbackOverBudget:
  fires: container_cpu_allocation{node="general-a"} = 14
  silent: container_cpu_allocation{node="spot-a"} = 14
SpotNodeInterrupted:
  fires: kube_node_spec_taint{key=~".+spot-itn"} = 1
  silent: kube_node_spec_taint{key="ToBeDeletedByClusterAutoscaler"} = 1
StandbyArtifactMissing:
  fires: kube_deployment_status_replicas_available{deployment="artifact-copy"} = absent
  silent: kube_deployment_status_replicas_available{deployment="artifact-copy"} = 0 for 10m
StandbyImagesMissing:
  fires: kube_daemonset_status_number_unavailable{daemonset="standby-images"} = 1
  silent: kube_daemonset_status_number_unavailable{daemonset="cilium"} = 1
StandbySecretMissing:
  fires: kube_secret_info = absent
  silent: externalsecret_status_condition = 1
StatefulSetDegraded:
  fires: kube_statefulset_status_replicas_ready = 1
  silent: kube_statefulset_status_replicas_ready = 1 for 10m
SubnetRouterOffline:
  fires: kube_cronjob_status_last_successful_time{cronjob="subnet-router-check"} = now-20m
  silent: kube_cronjob_status_last_successful_time{cronjob="subnet-router-check"} = now-11m
TargetDown:
  fires: up{job="kubelet"} = 0
  silent: up{job="kubelet"} = 0 for 10m
TargetMissing:
  fires: up{job="kube-state-metrics"} = absent
  silent: up{job="kube-state-metrics"} = absent for 6m
ThanosBucketFailing:
  fires: thanos_objstore_bucket_operation_failures_total = 0.03
  silent: thanos_objstore_bucket_operation_failures_total = 0.03 for 5m
ThanosCompactorHalted:
  fires: thanos_compact_halted = 1
  silent: thanos_compact_halted = 0
TracesNotStored:
  fires: tempo_ingester_failed_flushes_total = 0.01
  silent: tempo_ingester_failed_flushes_total = 0.01 for 2m
VolumeFilling:
  fires: kubelet_volume_stats_available_bytes = 9e8
  silent: kubelet_volume_stats_available_bytes = 1.1e9
Watchdog:
  fires: up = 1
  silent: up = 0
WatchesRefused:
  fires: envoy_cluster_ratelimit_over_limit{envoy_cluster_name=~".+watches.+"} = 1
  silent: envoy_cluster_ratelimit_over_limit{envoy_cluster_name!~".+watches.+"} = 1
ZoneDown:
  fires: '{node=~".+-b"} = absent'
  silent: '{job="kube-state-metrics"} = absent'
