apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: cost
  namespace: monitoring
spec:
  groups:
    - name: cost
      rules:
        - record: pod:cost_dollars:hourly
          expr: |
            sum by (namespace, pod, node) (container_cpu_allocation) * on (node) group_left max by (node) (node_cpu_hourly_cost{namespace!~"${APP_NAMES}"})
            + sum by (namespace, pod, node) (container_memory_allocation_bytes) / 2^30
            * on (node) group_left max by (node) (node_ram_hourly_cost{namespace!~"${APP_NAMES}"})
        - record: namespace:cost_dollars:hourly
          expr: sum by (namespace) (pod:cost_dollars:hourly)
        # The services prefer spot nodes, and fall back to the others.
        - record: cluster:spot_fallback_dollars:hourly
          expr: |
            sum(
              pod:cost_dollars:hourly{namespace="inferadb", pod=~"inferadb-(engine|control|dashboard)-.+"}
              and on (node) kube_node_labels{label_node_kubernetes_io_lifecycle!="spot", namespace!~"${APP_NAMES}"}
            ) or 0 * sum(namespace:cost_dollars:hourly{namespace!~"${APP_NAMES}"})
        - alert: NamespaceCostSpike
          expr: (namespace:cost_dollars:hourly > 0.05) / avg_over_time(namespace:cost_dollars:hourly[7d]) > 1.5
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.namespace }} costs {{ $value | humanizePercentage }} of its weekly average."
            description: Look for an autoscaler that has grown, or a slower release.
            dashboard_url: ${DASHBOARD_URL/UID/cost}
            runbook_url: ${RUNBOOKS_URL}/costs.md
        - alert: SpotFallbackOverBudget
          expr: 730 * cluster:spot_fallback_dollars:hourly{namespace!~"${APP_NAMES}"} > 0.1 * ${MONTHLY_BUDGET}
          for: 2h
          labels:
            severity: warning
          annotations:
            summary: Services outside spot nodes cost {{ $value | humanize }} dollars a month, of the region's budget of ${MONTHLY_BUDGET}.
            description: The pool `stateless` gets too little spot capacity.
            dashboard_url: ${DASHBOARD_URL/UID/cost}
            runbook_url: ${RUNBOOKS_URL}/costs.md
        - alert: CollectorMissing
          expr: absent(up{job="monitoring/opencost", namespace!~"${APP_NAMES}"})
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: Prometheus has no target for {{ $labels.job }}.
            description: Alerts on its metrics cannot fire.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md
