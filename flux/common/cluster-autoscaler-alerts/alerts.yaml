apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: cluster-autoscaler
  namespace: monitoring
spec:
  groups:
    - name: cluster-autoscaler
      rules:
        # After a failure, the autoscaler waits for up to 30 minutes before it tries that group again.
        - alert: NodesNotAdded
          expr: |
            sum by (reason) (increase(cluster_autoscaler_failed_scale_ups_total{namespace!~"${APP_NAMES}"}[45m])) > 0
            and on () sum(cluster_autoscaler_unschedulable_pods_count{type="unschedulable", namespace!~"${APP_NAMES}"}) > 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: The cluster autoscaler cannot add nodes ({{ $labels.reason }}).
            description: Pods stay pending. Check the cloud's quotas and capacity.
            dashboard_url: ${DASHBOARD_URL/UID/nodes}
            runbook_url: ${RUNBOOKS_URL}/workloads.md
