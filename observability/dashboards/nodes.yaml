title: Nodes and etcd
question: Do the nodes have room, and does the control plane work?
folder: dashboards/operations/grafana
panels:
  - title: Ready
    unit: bool
    legend: "{{node}}"
    query: node:ready:max{cluster="$cluster"}
  - title: Used CPU
    unit: percentunit
    legend: "{{node}}"
    query: 1 - avg by (node) (rate(node_cpu_seconds_total{cluster="$cluster", mode="idle"}[$__rate_interval]))
  - title: Available memory
    unit: percentunit
    legend: "{{node}}"
    query: node_memory_MemAvailable_bytes{cluster="$cluster"} / node_memory_MemTotal_bytes{cluster="$cluster"}
  - title: Free disk space
    unit: percentunit
    legend: "{{node}}"
    query: node_filesystem_avail_bytes{cluster="$cluster", mountpoint="/var"} / node_filesystem_size_bytes{cluster="$cluster"}
  - title: etcd members with a leader
    unit: short
    legend: "members"
    query: sum(etcd_server_has_leader{cluster="$cluster"})
  - title: Used quota of etcd
    unit: percentunit
    legend: "{{instance}}"
    query: etcd_mvcc_db_total_size_in_bytes{cluster="$cluster"} / etcd_server_quota_backend_bytes{cluster="$cluster"}
  - title: Disk sync of etcd, 99th percentile
    unit: s
    legend: "{{instance}}"
    query: >-
      histogram_quantile(0.99, sum by (instance, le)
      (rate(etcd_disk_wal_fsync_duration_seconds_bucket{cluster="$cluster"}[$__rate_interval])))
  - title: Responses of the API server
    unit: reqps
    legend: "{{code}}"
    query: sum by (code) (rate(apiserver_request_total{cluster="$cluster"}[$__rate_interval]))
  - title: Pending pods
    unit: short
    legend: "{{queue}}"
    query: max by (queue) (scheduler_pending_pods{cluster="$cluster"})
  - title: Longest queues of the controller manager
    unit: short
    legend: "{{name}}"
    query: topk(5, max by (name) (workqueue_depth{cluster="$cluster", job="kube-controller-manager"}))
