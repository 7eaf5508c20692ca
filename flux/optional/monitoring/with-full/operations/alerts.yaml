apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: machines
  namespace: monitoring
spec:
  groups:
    - name: machines
      rules:
        - alert: NodeDiskFilling
          expr: min by (node) (node_filesystem_avail_bytes{mountpoint="/var", namespace!~"${APP_NAMES}"} / node_filesystem_size_bytes{namespace!~"${APP_NAMES}"}) < 0.15
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: Only {{ $value | humanizePercentage }} of the disk of {{ $labels.node }} is free.
            description: The kubelet will evict pods. Raise `disk_size` of its pool.
            dashboard_url: ${DASHBOARD_URL/UID/nodes}
            runbook_url: ${RUNBOOKS_URL}/node-replacement.md
        - alert: NodeMemoryLow
          expr: min by (node) (node_memory_MemAvailable_bytes{namespace!~"${APP_NAMES}"} / node_memory_MemTotal_bytes{namespace!~"${APP_NAMES}"}) < 0.05
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: Only {{ $value | humanizePercentage }} of the memory of {{ $labels.node }} is available.
            description: Its pods use more than they request.
            dashboard_url: ${DASHBOARD_URL/UID/nodes}
            runbook_url: ${RUNBOOKS_URL}/node-replacement.md
        # It remembers the node, which can be gone before Alertmanager sends the message.
        - alert: SpotNodeInterrupted
          expr: |
            max by (node) (
              max_over_time(kube_node_spec_taint{key=~"aws-node-termination-handler/(spot-itn|rebalance-recommendation)", namespace!~"${APP_NAMES}"}[5m])
              or max_over_time(kube_node_annotations{annotation_inferadb_com_preempted="true", namespace!~"${APP_NAMES}"}[5m])
            )
          labels:
            severity: info
          annotations:
            summary: The cloud takes back the spot node {{ $labels.node }}.
            description: Its pods move to other nodes, and its group replaces it.
            dashboard_url: ${DASHBOARD_URL/UID/nodes}
            runbook_url: ${RUNBOOKS_URL}/node-replacement.md
        - alert: EtcdNoQuorum
          expr: max(etcd_server_has_leader{namespace!~"${APP_NAMES}"}) == 0
          for: 3m
          labels:
            severity: critical
            incident: control-plane
          annotations:
            summary: etcd in ${CLUSTER_NAME} has no leader.
            description: No pod can be replaced, and the cluster's state is at risk.
            dashboard_url: ${DASHBOARD_URL/UID/nodes}
            runbook_url: ${RUNBOOKS_URL}/control-plane.md
        - alert: KubernetesAPIDown
          expr: absent(up{job="apiserver", namespace!~"${APP_NAMES}"} == 1)
          for: 5m
          labels:
            severity: critical
            incident: control-plane
          annotations:
            summary: No API server of ${CLUSTER_NAME} answers.
            description: No pod can be replaced, and alerts on pods and nodes cannot fire.
            dashboard_url: ${DASHBOARD_URL/UID/nodes}
            runbook_url: ${RUNBOOKS_URL}/control-plane.md
        - alert: ControlPlaneComponentDown
          expr: |
            max by (job) (up{job=~"kube-(etcd|scheduler|controller-manager)", namespace!~"${APP_NAMES}"}) == 0
            or absent(up{job="kube-etcd", namespace!~"${APP_NAMES}"})
            or absent(up{job="kube-scheduler", namespace!~"${APP_NAMES}"})
            or absent(up{job="kube-controller-manager", namespace!~"${APP_NAMES}"})
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: No instance of {{ $labels.job }} answers.
            description: It is down, or the nodes lack the patch that exposes its metrics.
            dashboard_url: ${DASHBOARD_URL/UID/nodes}
            runbook_url: ${RUNBOOKS_URL}/control-plane.md
        - alert: EtcdMemberDown
          expr: count(etcd_server_has_leader{namespace!~"${APP_NAMES}"} == 1) < 3
          for: 20m
          labels:
            severity: warning
          annotations:
            summary: Only {{ $value | humanize }} members of etcd work.
            description: The next failure stops the control plane.
            dashboard_url: ${DASHBOARD_URL/UID/nodes}
            runbook_url: ${RUNBOOKS_URL}/control-plane.md
        - alert: EtcdDatabaseFilling
          expr: max(etcd_mvcc_db_total_size_in_bytes{namespace!~"${APP_NAMES}"} / etcd_server_quota_backend_bytes{namespace!~"${APP_NAMES}"}) > 0.8
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: etcd uses {{ $value | humanizePercentage }} of its quota.
            description: It refuses writes at 100%. Defragment it.
            dashboard_url: ${DASHBOARD_URL/UID/nodes}
            runbook_url: ${RUNBOOKS_URL}/control-plane.md
        # Its alarm outlasts a defragmentation, and has no metric. Every node renews a lease, so those writes show it.
        - alert: EtcdRefusesWrites
          expr: |
            max(etcd_mvcc_db_total_size_in_bytes{namespace!~"${APP_NAMES}"} / etcd_server_quota_backend_bytes{namespace!~"${APP_NAMES}"}) > 0.99
            or sum(rate(apiserver_request_total{resource="leases", verb="PUT", code=~"5..", namespace!~"${APP_NAMES}"}[2m]))
            / sum(rate(apiserver_request_total{resource="leases", verb="PUT", namespace!~"${APP_NAMES}"}[2m])) > 0.5
          for: 2m
          labels:
            severity: critical
            incident: control-plane
          annotations:
            summary: etcd in ${CLUSTER_NAME} refuses writes.
            description: No pod can be replaced. If it is full, defragment it and disarm its alarm.
            dashboard_url: ${DASHBOARD_URL/UID/nodes}
            runbook_url: ${RUNBOOKS_URL}/control-plane.md
        - alert: EtcdDiskSlow
          expr: |
            histogram_quantile(0.99, sum by (instance, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{namespace!~"${APP_NAMES}"}[5m]))) > 0.5
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: etcd on {{ $labels.instance }} needs {{ $value | humanizeDuration }} to sync its log.
            description: Slow disks cause elections.
            dashboard_url: ${DASHBOARD_URL/UID/nodes}
            runbook_url: ${RUNBOOKS_URL}/control-plane.md
        # The CronJob is suspended in the region of a drill. Flux ends any other suspension.
        - alert: EtcdSnapshotOverdue
          expr: |
            time() - max(
              kube_cronjob_status_last_successful_time{cronjob="etcd-snapshots", namespace!~"${APP_NAMES}"}
              or kube_cronjob_created{cronjob="etcd-snapshots", namespace!~"${APP_NAMES}"}
            ) > 3 * 3600
            unless max(kube_cronjob_spec_suspend{cronjob="etcd-snapshots", namespace!~"${APP_NAMES}"}) == 1
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: No snapshot of etcd has succeeded for {{ $value | humanizeDuration }}.
            description: Read the log of the last Job of etcd-snapshots.
            dashboard_url: ${DASHBOARD_URL/UID/nodes}
            runbook_url: ${RUNBOOKS_URL}/control-plane.md
        - alert: CollectorMissing
          expr: absent(up{job="node-exporter/node-exporter", namespace!~"${APP_NAMES}"})
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: Prometheus has no target for {{ $labels.job }}.
            description: Alerts on its metrics cannot fire.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md
