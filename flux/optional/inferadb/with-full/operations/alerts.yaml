apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: inferadb
  namespace: monitoring
spec:
  groups:
    - name: inferadb
      rules:
        # The engine's autoscaler reads this through prometheus-adapter.
        - record: pod:inferadb_requests:rate2m
          expr: |
            sum by (namespace, pod) (
              sum by (pod_ip) (label_replace(
                rate(envoy_cluster_endpoint_rq_total{envoy_cluster_name=~"(http|grpc)route/inferadb/inferadb-engine.*", namespace!~"${APP_NAMES}"}[2m]),
                "pod_ip", "$1", "envoy_endpoint_address", "(.+):[0-9]+"
              ))
              * on (pod_ip) group_right max by (namespace, pod, pod_ip) (kube_pod_info{namespace="inferadb", pod=~"inferadb-engine-.+"})
            )
        - alert: PublicEndpointDown
          expr: max by (instance) (probe_success{job="public-endpoint", namespace!~"${APP_NAMES}"}) == 0
          for: 3m
          labels:
            severity: critical
            incident: serving
          annotations:
            summary: "{{ $labels.instance }} fails from ${CLUSTER_NAME}."
            description: If the active region is lost, promote the standby.
            dashboard_url: ${DASHBOARD_URL/UID/fleet}
            runbook_url: ${RUNBOOKS_URL}/region-failover.md
        - alert: CollectorMissing
          expr: absent(up{job="public-endpoint", namespace!~"${APP_NAMES}"})
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: Prometheus has no target for {{ $labels.job }}.
            description: Alerts on its metrics cannot fire.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md
        - alert: PushRejected
          expr: max by (job) (push_failure_time_seconds{namespace!~"${APP_NAMES}"} > push_time_seconds{namespace!~"${APP_NAMES}"})
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: Pushgateway has rejected the last metrics of {{ $labels.job }}.
            description: Read the log of Pushgateway.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md
