title: Region
question: Which part of this cluster is unhealthy?
folder: dashboards/operations/grafana
panels:
  - title: Ready nodes by zone
    unit: short
    legend: "{{zone}}"
    query: zone:ready_nodes:sum{cluster="$cluster"}
  - title: Missing pods
    unit: short
    legend: "{{namespace}}"
    query: >-
      sum by (namespace) (max by (namespace, deployment) (kube_deployment_spec_replicas{cluster="$cluster"} -
      kube_deployment_status_replicas_available{cluster="$cluster"}))
  - title: Restarts in 30 minutes
    unit: short
    legend: "{{namespace}}"
    query: >-
      sum by (namespace) (max by (namespace, pod)
      (increase(kube_pod_container_status_restarts_total{cluster="$cluster"}[30m])))
  - title: Responses of the gateway
    unit: reqps
    legend: "{{envoy_response_code_class}}xx"
    query: >-
      sum by (envoy_response_code_class) (rate(envoy_http_downstream_rq_xx{cluster="$cluster",
      envoy_http_conn_manager_prefix=~"https.*"}[$__rate_interval]))
  - title: Requests over a rate limit
    unit: reqps
    legend: "{{envoy_cluster_name}}"
    query: sum by (envoy_cluster_name) (rate(envoy_cluster_ratelimit_over_limit{cluster="$cluster"}[$__rate_interval]))
  - title: Dropped packets
    unit: pps
    legend: "{{source_namespace}} to {{destination_namespace}}: {{reason}}"
    query: >-
      sum by (source_namespace, destination_namespace, reason) (rate(hubble_drop_total{cluster="$cluster"}[$__rate_interval]))
  - title: Free space of volumes
    unit: percentunit
    legend: "{{persistentvolumeclaim}}"
    query: kubelet_volume_stats_available_bytes{cluster="$cluster"} / kubelet_volume_stats_capacity_bytes{cluster="$cluster"}
  - title: Time until certificates expire
    unit: s
    legend: "{{namespace}}/{{name}}"
    query: min by (namespace, name) (certmanager_certificate_expiration_timestamp_seconds{cluster="$cluster"} > 0) - time()
  - title: Targets that answer
    unit: percentunit
    legend: "{{job}}"
    query: avg by (job) (up{cluster="$cluster"})
  - title: Dropped log lines
    unit: cps
    legend: "{{reason}}"
    query: sum by (reason) (rate(loki_write_dropped_entries_total{cluster="$cluster"}[$__rate_interval]))
