apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: nodes
  namespace: monitoring
spec:
  groups:
    - name: nodes
      rules:
        - record: node:ready:max
          expr: max by (node) (kube_node_status_condition{condition="Ready", status="true", namespace!~"${APP_NAMES}"})
        - record: zone:ready_nodes:sum
          expr: |
            sum by (zone) (
              node:ready:max{namespace=""} * on (node) group_left (zone) max by (node, zone) (
                label_replace(kube_node_labels{namespace!~"${APP_NAMES}"}, "zone", "$1", "label_topology_kubernetes_io_zone", "(.+)")
              )
            )
        - alert: NodeNotReady
          expr: node:ready:max{namespace!~"${APP_NAMES}"} == 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: The node {{ $labels.node }} is not ready.
            description: An upgrade or a reboot takes less time.
            dashboard_url: ${DASHBOARD_URL/UID/nodes}
            runbook_url: ${RUNBOOKS_URL}/node-replacement.md
        - alert: NodeUnderPressure
          expr: max by (node, condition) (kube_node_status_condition{condition=~".+Pressure", status="true", namespace!~"${APP_NAMES}"}) == 1
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: The node {{ $labels.node }} has {{ $labels.condition }}.
            description: Its kubelet evicts pods.
            dashboard_url: ${DASHBOARD_URL/UID/nodes}
            runbook_url: ${RUNBOOKS_URL}/node-replacement.md
        # It remembers the zones, because the Node of a terminated instance is deleted.
        - alert: ZoneDown
          expr: |
            (max_over_time(zone:ready_nodes:sum{zone!="", namespace!~"${APP_NAMES}"}[1d]) > 1 unless zone:ready_nodes:sum{namespace=""} > 0) and on () zone:ready_nodes:sum{namespace!~"${APP_NAMES}"}
          for: 3m
          labels:
            severity: critical
            incident: zone
          annotations:
            summary: None of the {{ $value | humanize }} nodes in {{ $labels.zone }} is ready.
            description: Pods with a volume in that zone cannot move, and the cluster does not survive the loss of another zone.
            dashboard_url: ${DASHBOARD_URL/UID/nodes}
            runbook_url: ${RUNBOOKS_URL}/partial-region-degradation.md
