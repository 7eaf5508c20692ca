# The gateway measures the services: the engine does not count its own errors, and control and dashboard have no
# metrics.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: services
  namespace: monitoring
spec:
  groups:
    - name: requests
      rules:
        - record: service:ready_pods:max
          expr: |
            max by (service) (label_replace(
              kube_deployment_status_replicas_available{namespace="inferadb", deployment=~"inferadb-(engine|control|dashboard)(-primary)?"},
              "service", "$1", "deployment", "inferadb-([a-z]+).*"
            ))
        - record: service_code:responses:rate2m
          expr: |
            sum by (service, envoy_response_code) (label_replace(
              rate(envoy_cluster_upstream_rq{envoy_cluster_name=~"httproute/inferadb/inferadb-.+"}[2m]),
              "service", "$1", "envoy_cluster_name", "httproute/inferadb/inferadb-([a-z]+).*"
            ))
        - record: service_le:response_milliseconds:rate2m
          expr: |
            sum by (service, le) (label_replace(
              rate(envoy_cluster_upstream_rq_time_bucket{envoy_cluster_name=~"httproute/inferadb/inferadb-.+"}[2m]),
              "service", "$1", "envoy_cluster_name", "httproute/inferadb/inferadb-([a-z]+).*"
            ))
        # Without a ready pod, the gateway answers 503 itself, and counts that for no route. These answers go to each service
        # that has no pod, or an outage would not use any error budget.
        - record: service:unrouted:rate2m
          expr: |
            (service:ready_pods:max == 0) + on () group_left clamp_min(
              sum(rate(envoy_http_downstream_rq_xx{envoy_http_conn_manager_prefix=~"https.*", envoy_response_code_class="5"}[2m]))
              - (sum(service_code:responses:rate2m{envoy_response_code=~"5.."}) or vector(0)),
              0
            )
        - record: service:requests:rate2m
          expr: sum by (service) (service_code:responses:rate2m or service:unrouted:rate2m)
        # Envoy has no series for a status until it has sent it.
        - record: service:errors:rate2m
          expr: |
            sum by (service) (service_code:responses:rate2m{envoy_response_code=~"5.."} or service:unrouted:rate2m)
            or 0 * service:requests:rate2m
    - name: services
      rules:
        - alert: ServiceDown
          expr: service:ready_pods:max == 0
          for: 2m
          labels:
            severity: critical
            incident: serving
          annotations:
            summary: No pod of {{ $labels.service }} is ready.
            description: The gateway answers its requests with 503. Run `flux inferadb status`.
            dashboard_url: http://localhost:3000/d/services?var-cluster=${CLUSTER_NAME}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md
        # Not 500: the engine answers it for every denial (docs/images.md).
        - alert: ServiceUnavailable
          expr: |
            sum by (service) (service_code:responses:rate2m{envoy_response_code=~"50[234]"}) / service:requests:rate2m > 0.05
          for: 5m
          labels:
            severity: critical
            incident: serving
          annotations:
            summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.service }} get 502, 503 or 504."
            description: Its probes may still pass. Run `flux inferadb smoke`.
            dashboard_url: http://localhost:3000/d/services?var-cluster=${CLUSTER_NAME}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md
        - alert: DashboardErrors
          expr: service:errors:rate2m{service="dashboard"} / service:requests:rate2m > 0.05
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value | humanizePercentage }} of the requests to the dashboard fail."
            description: The APIs do not depend on it. Read its log.
            dashboard_url: http://localhost:3000/d/services?var-cluster=${CLUSTER_NAME}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md
        - alert: LatencyNotMeasured
          expr: |
            service_le:response_milliseconds:rate2m{service="engine", le="+Inf"}
            unless on (service) service_le:response_milliseconds:rate2m{le="200.0"}
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: The gateway has no bucket of 200 ms for {{ $labels.service }}, so its latency SLO cannot alert.
            description: Check `bootstrap` of the EnvoyProxy public.
            dashboard_url: http://localhost:3000/d/services?var-cluster=${CLUSTER_NAME}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md
