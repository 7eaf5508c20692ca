apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: regions
  namespace: monitoring
spec:
  groups:
    - name: regions
      rules:
        # Thanos answers without a region that it cannot reach. The ResourceSet `regions` creates the Services.
        - alert: RegionMetricsMissing
          expr: |
            group by (service) (kube_service_spec_type{namespace="monitoring", type="ExternalName", service=~"thanos-.+", service!="thanos-${CLUSTER_NAME}"})
            unless on (service) label_replace(thanos_store_nodes_grpc_connections{namespace!~"${APP_NAMES}"}, "service", "$1", "ip_port", "([^.]+).*")
          for: 1h
          labels:
            severity: warning
          annotations:
            summary: The dashboards of ${CLUSTER_NAME} do not reach {{ $labels.service }}.
            description: They leave out that region. If it was recreated, its old device still has that name in the tailnet.
            dashboard_url: ${DASHBOARD_URL/UID/fleet}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md#reconnect-a-region
