apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: releases
  namespace: monitoring
spec:
  groups:
    - name: releases
      rules:
        # The engine's autoscaler reads this through prometheus-adapter.
        - record: pod:inferadb_requests:rate2m
          expr: |
            sum by (namespace, pod) (
              sum by (pod_ip) (label_replace(
                rate(envoy_cluster_endpoint_rq_total{envoy_cluster_name=~"(http|grpc)route/inferadb/inferadb-engine.*"}[2m]),
                "pod_ip", "$1", "envoy_endpoint_address", "(.+):[0-9]+"
              ))
              * on (pod_ip) group_right max by (namespace, pod, pod_ip) (kube_pod_info{namespace="inferadb", pod=~"inferadb-engine-.+"})
            )
        # 1 if the last canary had the promoted template, and so released a Secret or a ConfigMap. Flagger does not record that.
        - record: canary:same_template:bool
          expr: |
            group by (name) (kube_canary_applied_info{phase="Progressing"} and on (name, spec) kube_canary_promoted_info)
            or 0 * group by (name) (kube_canary_applied_info{phase="Progressing"})
        # A Canary stays `Failed` after the change is reverted. It then has the promoted template again.
        - alert: CanaryFailed
          expr: |
            max by (name) (flagger_canary_status) == 2
            unless on (name) (
              kube_canary_applied_info and on (name, spec) kube_canary_promoted_info
              unless on (name) last_over_time(canary:same_template:bool[30d]) == 1
            )
          for: 1m
          labels:
            severity: warning
          annotations:
            summary: Flagger has rolled back {{ $labels.name }}.
            description: The old version serves all requests. Revert the commit, or correct the Secret that has changed.
            dashboard_url: http://localhost:3000/d/services?var-cluster=${CLUSTER_NAME}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md#roll-back-a-release
        - alert: CanaryStuck
          expr: max by (name) (flagger_canary_status) == 0
          for: 1h
          labels:
            severity: warning
          annotations:
            summary: The canary of {{ $labels.name }} has run for an hour.
            description: Read the events of the Canary.
            dashboard_url: http://localhost:3000/d/services?var-cluster=${CLUSTER_NAME}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md#roll-back-a-release
        - alert: PublicEndpointDown
          expr: max by (instance) (probe_success) == 0
          for: 3m
          labels:
            severity: critical
            incident: serving
          annotations:
            summary: "{{ $labels.instance }} fails from ${CLUSTER_NAME}."
            description: If the active region is lost, promote the standby.
            dashboard_url: http://localhost:3000/d/fleet?var-cluster=${CLUSTER_NAME}
            runbook_url: ${RUNBOOKS_URL}/region-failover.md
