# Incidents in production. The series of the gateway, the probe and Flagger come from the files that `recorded` names
# (recordings_test.go). `active` and `standby` change the series of a region, mostly those of healthy.txt.
#
# `page` is the alert that opens the first incident in PagerDuty, which is the only one without `both_regions_page`. `warnings` are
# all other alerts that reach Slack. Each entry of `panels` is false before the incident, and true at its end.
bad release: # it passes its canary, and then fails a tenth of the checks
  duration: 40m
  recorded: [10% engine-fails]
  page: EngineAvailabilityBudgetBurn
  within: 12m
  panels:
    services/Failed requests: "> 0.09"
    services/Burn rate: "> 90"
failed canary:
  duration: 15m
  recorded: [canary-has-failed]
  warnings: [CanaryFailed]
503 with passing probes:
  duration: 30m
  recorded: [100% engine-cannot-verify-vaults]
  page: EngineAvailabilityBudgetBurn
  within: 4m
  warnings: [ServiceUnavailable]
  panels:
    fleet/Failed requests: "== 1"
    services/Remaining error budget: "< 0"
lost zone:
  duration: 45m
  recorded: [33% engine-hangs for 1m]
  active:
    - kube_node_status_condition{node=~".+-b"} = 0 at 1m
    - up{instance="b"} = 0
    - etcd_server_has_leader{instance="b"} = absent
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
cut link between regions: # the standby's agents stop after half a minute
  duration: 45m
  active:
    - fdb_dr_lag_seconds = absent at 2m
    - fdb_system_keys_bytes = 1e7..1.2e10 for 46m
  standby:
    - fdb_heartbeat_age_seconds = 1..2760 for 46m
    - fdb_dr_complete_copy = 0 at 1m
  page: FoundationDBReplicationStale
  both_regions_page: true
  warnings: [FoundationDBReplicationLost, FoundationDBReplicationStopped]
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
  recorded: [engine-is-not-ready] # Envoy still sends requests when no pod is ready
  active:
    - '{__name__=~"fdb_(data_|least|system|backup|dr).+"} = absent'
    - '{__name__=~"fdb_database_available|.*probe_success"} = 0'
    - kube_deployment_status_replicas_available{deployment="inferadb-engine-primary"} = 0
  standby:
    - probe_success = 0
    - fdb_dr_complete_copy = 0
  page: ControlAvailabilityBudgetBurn
  both_regions_page: true
  within: 4m
  warnings:
    - ChecksFailing
    - EngineAvailabilityBudgetBurn
    - FoundationDBReadBudgetBurn
    - FoundationDBUnavailable
    - FoundationDBWriteBudgetBurn
    - PublicEndpointDown
    - ServiceDown
    - ServiceUnavailable
  panels:
    fleet/Public name answers: "== 0"
    services/Failed requests: "== 1"
engine hangs:
  duration: 15m
  recorded: [engine-hangs]
  page: EngineAvailabilityBudgetBurn
  within: 5m
  warnings: [ChecksFailing, ServiceUnavailable] # Envoy measures no latency for a request that times out
control refuses:
  duration: 15m
  recorded: [control-refuses]
  page: ChecksFailing
  within: 5m
route is missing:
  duration: 15m
  recorded: [route-is-missing]
  page: EngineAvailabilityBudgetBurn
  within: 5m
  warnings: [ChecksFailing, GatewayErrors]
policy hangs:
  duration: 15m
  recorded: [policy-hangs]
  page: ChecksFailing
  within: 5m
  warnings: [EngineAvailabilityBudgetBurn]
certificate is invalid:
  duration: 15m
  recorded: [certificate-is-invalid]
  page: ChecksFailing
  within: 5m
gateway has no proxy:
  duration: 15m
  recorded: [gateway-has-no-proxy]
  active:
    - up{job="envoy-gateway-system/envoy-public"} = absent
  page: ChecksFailing
  within: 5m
  warnings: [GatewayDown]
rate limit service hangs, then fails:
  duration: 15m
  recorded: [rate-limit-service-hangs, rate-limit-service-fails at 8m]
  warnings: [RateLimitsNotEnforced]
# The next six leave the probe passing, which is the harder case: it has its own address and token.
gateway answers 500 itself:
  duration: 15m
  recorded: [100% policy-is-invalid]
  page: GatewayErrors
  within: 5m
gateway refuses every client:
  duration: 180m
  recorded: [allow-list-refuses]
  page: RequestsRefused
  within: 5m
rate limit refuses every check:
  duration: 15m
  recorded: [100% rate-limit-service-refuses]
  page: RequestsRefused
  within: 5m
  panels:
    region/Requests over a rate limit: "> 1"
engine answers 401 to every token:
  duration: 15m
  recorded: [100% engine-refuses]
  page: RequestsRefused
  within: 5m
engine's own limiter answers 429:
  duration: 15m
  recorded: [95% engine-throttles]
  page: RequestsRefused
  within: 5m
clients give up before the deadline:
  duration: 15m
  recorded: [100% control-hangs]
  active: # without the probe's requests, which wait for it
    - '{envoy_response_code="504"} = 0'
    - '{envoy_response_code_class="5"} = 0'
  page: ControlAvailabilityBudgetBurn
  within: 5m
clients leave while a scanner is refused:
  duration: 15m
  recorded: [2% allow-list-refuses]
  active:
    - '{envoy_cluster_name=~".+"} = 0 at 5m'
no traffic reaches the gateway:
  duration: 15m
  recorded: [100% certificate-is-for-another-name]
  active:
    - probe_success = 0
  page: PublicEndpointDown
  within: 5m
expired certificate:
  duration: 25m
  recorded: [certificate-is-for-another-name]
  active:
    - probe_success = 0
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
    - flux_resource_info{kind="Kustomization", ready="False", suspended="False"} = 1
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
  recorded: [0.01% engine-fails, canary-progresses at 2h for 10m, 10% engine-cannot-verify-vaults at 15h for 30s]
  active:
    # A rollout.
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
  warnings: [FoundationDBReadBudgetBurn, SpotNodeInterrupted]
