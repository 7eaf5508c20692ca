# The metrics that rules, SLOs, canaries, autoscalers and dashboards may read, by emitter, each with its own labels. Recorded
# series are not listed: the tests derive them from their rules.
#
# `scraped_by` is a PodMonitor or Probe, or the value of kube-prometheus-stack that enables the target. `version` is the deployed
# one, or the commit that was read. Tests start and scrape the emitters without a `source`.
envoy:
  version: that of Envoy Gateway v1.9.1
  source: envoyproxy/envoy, source/common/config/well_known_names.cc and source/common/upstream/host_utility.cc
  scraped_by: PodMonitor envoy-gateway-system/envoy-public
  counters:
    envoy_cluster_endpoint_rq_success: [envoy_cluster_name, envoy_endpoint_address]
    envoy_cluster_endpoint_rq_total: [envoy_cluster_name, envoy_endpoint_address]
    envoy_cluster_ratelimit_failure_mode_allowed: [envoy_cluster_name]
    envoy_cluster_ratelimit_over_limit: [envoy_cluster_name]
    envoy_cluster_upstream_cx_destroy_local_with_active_rq: [envoy_cluster_name]
    envoy_cluster_upstream_rq: [envoy_cluster_name, envoy_response_code]
    envoy_cluster_upstream_rq_active_overflow: [envoy_cluster_name]
    envoy_cluster_upstream_rq_cancelled: [envoy_cluster_name]
    envoy_cluster_upstream_rq_pending_overflow: [envoy_cluster_name]
    envoy_cluster_upstream_rq_total: [envoy_cluster_name]
    envoy_cluster_upstream_rq_time_bucket: [envoy_cluster_name, le]
    envoy_http_downstream_rq_xx: [envoy_http_conn_manager_prefix, envoy_response_code_class]
probe:
  version: flux/common/probe/check.sh
  scraped_by: PodMonitor inferadb/probe
  gauges:
    inferadb_probe_failure: [service, hop]
    inferadb_probe_success: [service]
    inferadb_probe_timestamp_seconds: []
envoy-ratelimit:
  version: that of Envoy Gateway v1.9.1
  source: only `up` is read
  scraped_by: PodMonitor envoy-gateway-system/envoy-ratelimit
fdb-status:
  version: flux/plugins/agent/src/status/metrics.rs
  scraped_by: PodMonitor inferadb/fdb-status
  gauges:
    fdb_backup_lag_seconds: []
    fdb_backup_restorable: []
    fdb_backup_running: []
    fdb_backup_workers: []
    fdb_ca_expiration_timestamp_seconds: []
    fdb_commit_probe_seconds: []
    fdb_commit_probe_success: []
    fdb_coordinators_unreachable: []
    fdb_data_bytes: []
    fdb_data_healthy: []
    fdb_database_available: []
    fdb_dr_complete_copy: []
    fdb_dr_lag_seconds: []
    fdb_fault_tolerance_availability_nodes: []
    fdb_fault_tolerance_data_nodes: []
    fdb_fenced: []
    fdb_heartbeat_age_seconds: []
    fdb_least_free_disk_ratio: []
    fdb_read_probe_success: []
    fdb_status_timestamp_seconds: []
    fdb_system_keys_bytes: []
    fdb_worst_log_queue_bytes: []
  counters:
    fdb_transactions_committed_total: []
    fdb_transactions_conflicted_total: []
fdb-kubernetes-monitor:
  version: 7.3.79
  source: apple/foundationdb, fdbkubernetesmonitor/metrics.go
  scraped_by: PodMonitor inferadb/foundationdb
  counters:
    fdbkubernetesmonitor_restart_count: [process]
region-gate:
  version: flux/plugins/agent/src/fencing/gate.rs
  scraped_by: PodMonitor inferadb/region-gate
  gauges:
    region_gate_open: []
    region_gate_outdated: []
tailscale:
  version: v1.102.3
  source: tailscale/tailscale, wgengine/magicsock/magicsock.go
  scraped_by: PodMonitor fdb-dr/dr-agent
  counters:
    tailscaled_inbound_bytes_total: [path]
fdb-operator:
  version: v2.33.0
  source: FoundationDB/fdb-kubernetes-operator, internal/metrics/metrics.go
  scraped_by: PodMonitor inferadb/fdb-operator
  gauges:
    fdb_operator_cluster_reconciled_status: [name]
kube-state-metrics:
  version: v2.20.0
  source: kubernetes/kube-state-metrics, docs/metrics. The labels of nodes are those of `metricLabelsAllowlist`
  scraped_by: value kubeStateMetrics
  job: kube-state-metrics
  counters:
    kube_pod_container_status_restarts_total: [namespace, pod, container]
  gauges:
    kube_canary_applied_info: [namespace, name, phase, spec] # from `customResourceState`
    kube_canary_promoted_info: [namespace, name, spec]
    kube_cronjob_created: [namespace, cronjob]
    kube_cronjob_spec_suspend: [namespace, cronjob]
    kube_cronjob_status_active: [namespace, cronjob]
    kube_cronjob_status_last_schedule_time: [namespace, cronjob]
    kube_cronjob_status_last_successful_time: [namespace, cronjob]
    kube_daemonset_status_number_unavailable: [namespace, daemonset]
    kube_deployment_spec_replicas: [namespace, deployment]
    kube_deployment_status_replicas_available: [namespace, deployment]
    kube_horizontalpodautoscaler_spec_max_replicas: [namespace, horizontalpodautoscaler]
    kube_horizontalpodautoscaler_spec_min_replicas: [namespace, horizontalpodautoscaler]
    kube_horizontalpodautoscaler_status_desired_replicas: [namespace, horizontalpodautoscaler]
    kube_node_annotations: [node, annotation_inferadb_com_preempted]
    kube_node_labels: [node, label_topology_kubernetes_io_zone, label_node_kubernetes_io_lifecycle]
    kube_node_spec_taint: [node, key]
    kube_node_status_condition: [node, condition, status]
    kube_pod_info: [namespace, pod, pod_ip, node]
    kube_secret_info: [namespace, secret]
    kube_service_spec_type: [namespace, service, type]
    kube_statefulset_replicas: [namespace, statefulset]
    kube_statefulset_status_replicas_ready: [namespace, statefulset]
kubelet:
  version: v1.36.8
  source: kubernetes/kubernetes, pkg/kubelet/metrics/collectors/volume_stats.go
  scraped_by: value kubelet
  job: kubelet
  gauges:
    kubelet_volume_stats_available_bytes: [namespace, persistentvolumeclaim]
    kubelet_volume_stats_capacity_bytes: [namespace, persistentvolumeclaim]
kube-apiserver:
  version: v1.36.8
  source: kubernetes/apiserver, pkg/endpoints/metrics/metrics.go
  scraped_by: value kubeApiServer
  job: apiserver
  counters:
    apiserver_request_total: [verb, resource, code]
kube-scheduler:
  version: v1.36.8
  source: kubernetes/kubernetes, pkg/scheduler/metrics/metrics.go
  scraped_by: value kubeScheduler
  job: kube-scheduler
  gauges:
    scheduler_pending_pods: [queue]
kube-controller-manager:
  version: v1.36.8
  source: kubernetes/component-base, metrics/prometheus/workqueue/metrics.go
  scraped_by: value kubeControllerManager
  job: kube-controller-manager
  gauges:
    workqueue_depth: [name]
etcd:
  version: v3.6.8
  scraped_by: value kubeEtcd
  job: kube-etcd
  counters:
    etcd_disk_wal_fsync_duration_seconds_bucket: [le]
  gauges:
    etcd_mvcc_db_total_size_in_bytes: []
    etcd_server_has_leader: []
    etcd_server_quota_backend_bytes: []
node-exporter:
  version: v1.12.1
  scraped_by: PodMonitor node-exporter/node-exporter
  target_labels: [node]
  counters:
    node_cpu_seconds_total: [cpu, mode]
  gauges:
    node_filesystem_avail_bytes: [mountpoint]
    node_filesystem_size_bytes: [mountpoint]
    node_memory_MemAvailable_bytes: []
    node_memory_MemTotal_bytes: []
hubble:
  version: v1.20.6
  source: cilium/cilium, pkg/hubble/metrics/drop/handler.go. The namespaces are those of `labelsContext`
  scraped_by: PodMonitor kube-system/hubble
  target_labels: [node]
  counters:
    hubble_drop_total: [reason, protocol, source_namespace, destination_namespace]
cert-manager:
  version: v1.21.3
  source: cert-manager/cert-manager, internal/collectors/certificate_collector.go
  scraped_by: PodMonitor cert-manager/cert-manager
  gauges:
    certmanager_certificate_expiration_timestamp_seconds: [namespace, name]
    certmanager_certificate_ready_status: [namespace, name, condition]
    certmanager_certificate_renewal_timestamp_seconds: [namespace, name]
external-secrets:
  version: v2.9.0
  source: external-secrets/external-secrets, docs/api/metrics.md
  scraped_by: PodMonitor external-secrets/external-secrets
  gauges:
    externalsecret_status_condition: [namespace, name, condition, status]
flux-operator:
  version: commit 1bb6dae
  source: controlplaneio-fluxcd/flux-operator, internal/reporter/metrics.go
  scraped_by: PodMonitor flux-system/flux-operator
  gauges:
    flux_instance_info: [kind, exported_namespace, name, ready, reason, suspended]
    flux_resource_info: [kind, exported_namespace, name, ready, reason, suspended, revision]
    flux_resourceset_info: [kind, exported_namespace, name, ready, reason, suspended]
    flux_resourcesetinputprovider_info: [kind, exported_namespace, name, ready, reason, suspended]
flagger:
  version: v1.44.0
  source: fluxcd/flagger, pkg/metrics/recorder.go
  scraped_by: PodMonitor flagger-system/flagger
  gauges:
    flagger_canary_status: [namespace, name]
    flagger_canary_weight: [namespace, workload]
trivy-operator:
  version: v0.32.0
  source: aquasecurity/trivy-operator, pkg/metrics/collector.go
  scraped_by: PodMonitor trivy-system/trivy-operator
  gauges:
    trivy_image_vulnerabilities: [namespace, image_repository, image_tag, severity]
opencost:
  version: commit 5f65333
  source: opencost/opencost, pkg/costmodel/metrics.go
  scraped_by: PodMonitor monitoring/opencost
  gauges:
    container_cpu_allocation: [namespace, pod, container, node]
    container_memory_allocation_bytes: [namespace, pod, container, node]
    node_cpu_hourly_cost: [node, instance_type]
    node_ram_hourly_cost: [node, instance_type]
    node_total_hourly_cost: [node, instance_type]
blackbox-exporter:
  version: v0.28.0
  scraped_by: Probe monitoring/public-endpoint
  job: public-endpoint
  gauges:
    probe_success: []
pushgateway:
  version: v1.11.3
  scraped_by: PodMonitor monitoring/pushgateway
  gauges:
    push_failure_time_seconds: [job]
    push_time_seconds: [job]
alloy:
  version: v1.18.1
  source: grafana/alloy, internal/component/common/loki/client/metrics.go, and our config.alloy
  scraped_by: PodMonitor alloy/alloy
  target_labels: [node]
  counters:
    audit_break_glass_requests_total: []
    loki_write_batch_retries_total: []
    loki_write_dropped_entries_total: [reason]
    loki_write_sent_entries_total: []
loki:
  version: v3.7.6
  source: grafana/loki, pkg/ingester/metrics.go and pkg/storage/stores/shipper/indexshipper/uploads/metrics.go
  scraped_by: PodMonitor monitoring/loki
  counters:
    loki_ingester_chunks_flush_failures_total: []
    loki_ingester_wal_disk_full_failures_total: []
    loki_tsdb_shipper_tables_upload_operation_total: [status]
tempo:
  version: v2.10.8
  source: grafana/tempo, modules/ingester/flush.go
  scraped_by: PodMonitor monitoring/tempo
  counters:
    tempo_ingester_failed_flushes_total: []
cluster-autoscaler:
  version: v1.36.1
  source: kubernetes/autoscaler, cluster-autoscaler/metrics/metrics.go
  scraped_by: PodMonitor cluster-autoscaler/cluster-autoscaler
  counters:
    cluster_autoscaler_failed_scale_ups_total: [reason]
  gauges:
    cluster_autoscaler_unschedulable_pods_count: [type]
thanos:
  version: v0.42.4
  source: thanos-io/thanos, cmd/thanos/compact.go, pkg/query/endpointset.go and examples/alerts/alerts.yaml
  scraped_by: PodMonitor monitoring/thanos
  counters:
    thanos_objstore_bucket_operation_failures_total: []
  gauges:
    thanos_compact_halted: []
    thanos_store_nodes_grpc_connections: [ip_port]
prometheus:
  version: v3.14.0
  scraped_by: value prometheus
  job: monitoring-prometheus
  counters:
    prometheus_rule_evaluation_failures_total: [rule_group]
    prometheus_tsdb_compactions_failed_total: []
    prometheus_tsdb_wal_writes_failed_total: []
  gauges:
    prometheus_config_last_reload_successful: []
alertmanager:
  version: v0.34.0
  scraped_by: value alertmanager
  job: monitoring-alertmanager
  counters:
    alertmanager_notifications_failed_total: [integration, reason]
  gauges:
    alertmanager_config_last_reload_successful: []
