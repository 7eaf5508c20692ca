# Incidents in production, as changes to healthy.txt in each region. `page` is the alert that opens the only incident in
# PagerDuty, and `warnings` are all other alerts that reach Slack. Each entry of `panels` is false before the incident, and true
# at its end.
bad release: # it passes its canary, and then fails a tenth of the checks
  duration: 40m
  active:
    - envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-engine.+", envoy_response_code="200"} = 90
    - envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-engine.+", envoy_response_code="500"} = 10
  page: EngineAvailabilityBudgetBurn
  within: 12m
  panels:
    services/Failed requests: "> 0.09"
    services/Burn rate: "> 90"
503 with passing probes:
  duration: 30m
  active:
    - envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-engine.+", envoy_response_code="200"} = 0
    - envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-engine.+", envoy_response_code="503"} = 100
  page: EngineAvailabilityBudgetBurn
  within: 4m
  warnings: [ServiceUnavailable]
  panels:
    fleet/Failed requests: "== 1"
    services/Remaining error budget: "< 0"
lost zone:
  duration: 45m
  active:
    - kube_node_status_condition{node=~".+-b"} = 0 at 1m
    - up{instance="b"} = 0
    - etcd_server_has_leader{instance="b"} = absent
    - envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-engine.+", envoy_response_code="503"} = 33 for 1m
    - kube_deployment_status_replicas_available{deployment="inferadb-engine-primary"} = 1 for 7m
    - kube_statefulset_status_replicas_ready = 1
    - kube_daemonset_status_number_unavailable = 2
    - fdb_data_healthy = 0
    - fdb_fault_tolerance_availability_nodes = 0
    - fdb_coordinators_unreachable = 3
    - '{__name__=~"fdb_database_available|fdb_.+_probe_success"} = 0 for 30s'
  page: ZoneDown
  within: 6m
  warnings: [FoundationDBReadBudgetBurn, FoundationDBWriteBudgetBurn]
  panels:
    region/Ready nodes by zone: "== 0"
    nodes/etcd members with a leader: "== 2"
cut link between regions: # the standby keeps reporting a complete copy
  duration: 45m
  active:
    - fdb_dr_lag_seconds = absent at 2m
    - fdb_system_keys_bytes = 1e7..1.2e10 for 46m
  standby:
    - fdb_heartbeat_age_seconds = 1..2760 for 46m
  page: FoundationDBReplicationStale
  warnings: [FoundationDBReplicationLost] # it joins the same incident
  within: 9m
  panels:
    foundationdb/A standby copies this database: "== 0"
filling disk: # less than 20% is free after 30 minutes, and writes stop after 2 hours
  duration: 60m
  active:
    - fdb_least_free_disk_ratio = 0.25..0.05 for 2h
  page: FoundationDBDiskFilling
  within: 43m
  panels:
    foundationdb/Free space of the fullest volume: "< 0.2"
dead monitoring:
  duration: 20m
  prometheus_stops: true
  page: no heartbeat of prod-nyc1
  within: 10m
database outage: # both regions notice it, with many alerts
  duration: 20m
  active:
    - '{__name__=~"fdb_(data_|least|system|backup|dr).+"} = absent'
    - '{__name__=~"fdb_database_available|.*probe_success"} = 0'
    - kube_deployment_status_replicas_available{deployment="inferadb-engine-primary"} = 0
    - envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-engine.+", envoy_response_code="200"} = 0
    - envoy_http_downstream_rq_xx{envoy_response_code_class="5"} = 100
  standby:
    - probe_success = 0
    - fdb_dr_complete_copy = 0
  page: ControlAvailabilityBudgetBurn
  within: 4m
  warnings:
    - ChecksFailing
    - EngineAvailabilityBudgetBurn
    - FoundationDBReadBudgetBurn
    - FoundationDBUnavailable
    - FoundationDBWriteBudgetBurn
    - GatewayErrors
    - PublicEndpointDown
    - ServiceDown
  panels:
    fleet/Public name answers: "== 0"
    services/Failed requests: "== 1"
# The next five leave the probe passing, which is the harder case: it has its own address and token.
gateway answers 500 itself:
  duration: 15m
  active:
    - '{envoy_cluster_name=~".+/inferadb-engine.+", envoy_response_code=~"200|"} = 0'
    - envoy_http_downstream_rq_xx{envoy_response_code_class="2"} = 21
    - envoy_http_downstream_rq_xx{envoy_response_code_class="5"} = 100
  page: GatewayErrors
  within: 5m
gateway refuses every client:
  duration: 180m
  active:
    - '{envoy_cluster_name=~".+/inferadb-.+", envoy_response_code=~"200|"} = 0'
    - envoy_http_downstream_rq_xx{envoy_response_code_class="2"} = 1
    - envoy_http_downstream_rq_xx{envoy_response_code_class="4"} = 120
  page: RequestsRefused
  within: 5m
engine answers 401 to every token:
  duration: 15m
  active:
    - envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-engine.+", envoy_response_code="200"} = 0
    - envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-engine.+", envoy_response_code="401"} = 100
  page: RequestsRefused
  within: 5m
engine's own limiter answers 429:
  duration: 15m
  active:
    - envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-engine.+", envoy_response_code="200"} = 5
    - envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-engine.+", envoy_response_code="429"} = 95
  page: RequestsRefused
  within: 5m
clients give up before the deadline:
  duration: 15m
  active:
    - envoy_cluster_upstream_cx_destroy_local_with_active_rq = 100
    - envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-engine.+", envoy_response_code="200"} = 0
  page: EngineAvailabilityBudgetBurn
  within: 5m
clients leave while a scanner is refused:
  duration: 15m
  active:
    - envoy_http_downstream_rq_xx{envoy_response_code_class="4"} = 2
    - '{envoy_cluster_name=~".+/inferadb-.+", envoy_response_code=~"200|"} = 0 at 5m'
no traffic reaches the gateway:
  duration: 15m
  active:
    - '{envoy_cluster_name=~".+/inferadb-.+", envoy_response_code=~"200|"} = 0'
    - envoy_http_downstream_rq_xx{envoy_response_code_class="2"} = 0
    - probe_success = 0
  page: PublicEndpointDown
  within: 5m
expired certificate:
  duration: 25m
  active:
    - '{envoy_cluster_name=~".+/inferadb-.+", envoy_response_code=~"200|"} = 0'
    - envoy_http_downstream_rq_xx{envoy_response_code_class="2"} = 0
    - '{__name__=~"inferadb_probe_success|probe_success"} = 0'
    - certmanager_certificate_expiration_timestamp_seconds = now-1m
  page: ChecksFailing
  within: 5m
  warnings: [PublicEndpointDown]
backup bucket denied:
  duration: 100m
  active:
    - fdb_backup_lag_seconds = 20..10880 for 181m
    - fdb_system_keys_bytes = 1e7..1.2e10 for 181m
  page: FoundationDBBackupBehind
  within: 27m
Git token expired:
  duration: 35m
  active:
    - flux_resource_info{ready="False", suspended="False"} = 1
  warnings: [FluxResourceNotReady]
etcd quorum lost:
  duration: 15m
  active:
    - etcd_server_has_leader = 0
    - etcd_server_has_leader{instance=~"a|b"} = absent
  page: EtcdNoQuorum
  within: 5m
etcd is full:
  duration: 20m
  active:
    - etcd_mvcc_db_total_size_in_bytes = 2e9
  page: EtcdRefusesWrites
  within: 5m
  warnings: [EtcdDatabaseFilling]
log queue at its limit:
  duration: 15m
  active:
    - fdb_worst_log_queue_bytes = 2.4e9
  warnings: [FoundationDBLogQueueHigh]
quiet day:
  duration: 24h
  active:
    - envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-engine.+", envoy_response_code="500"} = 0.01
    # A rollout.
    - flagger_canary_status = 0 at 2h for 10m
    - flux_resource_info{ready="Unknown", suspended="False"} = 1 at 2h for 10m
    - kube_deployment_spec_replicas{deployment="inferadb-engine"} = 2 at 2h for 10m
    - kube_deployment_status_replicas_available{deployment="inferadb-engine"} = 2 at 2h1m for 9m
    # An upgrade of two nodes, with a recovery of the database.
    - up{instance="a"} = 0 at 8h for 6m
    - etcd_server_has_leader{instance="a"} = absent at 8h for 6m
    - etcd_server_has_leader = 0 at 8h for 30s
    - kube_node_status_condition{node="database-b"} = 0 at 8h10m for 8m
    - fdb_data_healthy = 0 at 8h10m for 15m
    - '{__name__=~"fdb_database_available|fdb_.+_probe_success"} = 0 at 8h10m for 30s'
    - fdb_dr_lag_seconds = 90 at 8h10m for 2m
    # A spot interruption.
    - kube_node_spec_taint{key=~".+spot-itn"} = 1 at 14h58m for 2m
    - kube_node_status_condition{node="spot-a"} = 0 at 15h for 2m
    - '{node="spot-a"} = absent at 15h2m for 5m'
    - kube_deployment_status_replicas_available{deployment="inferadb-engine-primary"} = 1 at 15h for 2m
    - envoy_cluster_upstream_rq{envoy_cluster_name=~".+inferadb-engine.+", envoy_response_code="503"} = 10 at 15h for 30s
  warnings: [FoundationDBReadBudgetBurn, SpotNodeInterrupted]
