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
            sum by (reason) (increase(cluster_autoscaler_failed_scale_ups_total[45m])) > 0
            and on () sum(cluster_autoscaler_unschedulable_pods_count{type="unschedulable"}) > 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: The cluster autoscaler cannot add nodes ({{ $labels.reason }}).
            description: Pods stay pending. Check the cloud's quotas and capacity.
            dashboard_url: http://localhost:3000/d/nodes?var-cluster=${CLUSTER_NAME}
            runbook_url: ${RUNBOOKS_URL}/workloads.md
