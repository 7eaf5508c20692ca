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
              rate(envoy_cluster_upstream_rq{envoy_cluster_name=~"httproute/inferadb/inferadb-.+", namespace!~"${APP_NAMES}"}[2m]),
              "service", "$1", "envoy_cluster_name", "httproute/inferadb/inferadb-([a-z]+).*"
            ))
        - record: service_le:response_milliseconds:rate2m
          expr: |
            sum by (service, le) (label_replace(
              rate(envoy_cluster_upstream_rq_time_bucket{envoy_cluster_name=~"httproute/inferadb/inferadb-.+", namespace!~"${APP_NAMES}"}[2m]),
              "service", "$1", "envoy_cluster_name", "httproute/inferadb/inferadb-([a-z]+).*"
            ))
        # The gateway ends a request when its client gives up, but also at a deadline or within a stream, which have a status.
        - record: service:aborted:rate2m
          expr: |
            sum by (service) (label_replace(
              rate(envoy_cluster_upstream_cx_destroy_local_with_active_rq{envoy_cluster_name=~"httproute/inferadb/inferadb-.+", namespace!~"${APP_NAMES}"}[2m])
              + rate(envoy_cluster_upstream_rq_cancelled{namespace!~"${APP_NAMES}"}[2m]),
              "service", "$1", "envoy_cluster_name", "httproute/inferadb/inferadb-([a-z]+).*"
            ))
        # Started, and without a status. That alone would include open requests, and the first answers with a new status.
        - record: service:abandoned:rate2m
          expr: |
            clamp_min(
              sum by (service) (label_replace(
                rate(envoy_cluster_upstream_rq_total{envoy_cluster_name=~"httproute/inferadb/inferadb-.+", namespace!~"${APP_NAMES}"}[2m])
                + rate(envoy_cluster_upstream_rq_cancelled{namespace!~"${APP_NAMES}"}[2m]),
                "service", "$1", "envoy_cluster_name", "httproute/inferadb/inferadb-([a-z]+).*"
              ))
              - (sum by (service) (service_code:responses:rate2m{namespace!~"${APP_NAMES}"}) or 0 * service:aborted:rate2m{namespace!~"${APP_NAMES}"}),
              0
            ) < service:aborted:rate2m{namespace!~"${APP_NAMES}"}
            or service:aborted:rate2m{namespace!~"${APP_NAMES}"}
        # Without a pod, a valid route or a valid policy, the gateway answers itself, and counts that for no route.
        - record: services:gateway_errors:rate2m
          expr: |
            clamp_min(
              sum(rate(envoy_http_downstream_rq_xx{envoy_http_conn_manager_prefix=~"https.*", envoy_response_code_class="5", namespace!~"${APP_NAMES}"}[2m]))
              - (sum(rate(envoy_cluster_upstream_rq{envoy_cluster_name=~"httproute/.+", envoy_response_code=~"5..", namespace!~"${APP_NAMES}"}[2m])) or vector(0)),
              0
            )
        # These answers go to each service that has no pod or fails the probe, or an outage would not use any error budget.
        - record: service:unrouted:rate2m
          expr: |
            (service:ready_pods:max{namespace!~"${APP_NAMES}"} == 0 or max by (service) (inferadb_probe_success{namespace!~"${APP_NAMES}"}) == 0)
            + on () group_left services:gateway_errors:rate2m{namespace!~"${APP_NAMES}"}
        - record: service:unanswered:rate2m
          expr: service:abandoned:rate2m{namespace!~"${APP_NAMES}"} + service:unrouted:rate2m{namespace!~"${APP_NAMES}"} or service:abandoned:rate2m{namespace!~"${APP_NAMES}"} or service:unrouted:rate2m{namespace!~"${APP_NAMES}"}
        - record: service:requests:rate2m
          expr: sum by (service) (service_code:responses:rate2m{namespace!~"${APP_NAMES}"} or service:unanswered:rate2m{namespace!~"${APP_NAMES}"})
        # Envoy has no series for a status until it has sent it.
        - record: service:errors:rate2m
          expr: |
            sum by (service) (service_code:responses:rate2m{envoy_response_code=~"5..", namespace!~"${APP_NAMES}"} or service:unanswered:rate2m{namespace!~"${APP_NAMES}"})
            or 0 * service:requests:rate2m{namespace!~"${APP_NAMES}"}
        # Envoy counts the 429 of a rate limit for the route, and the 403 of the allow list for none.
        - record: hop:refusals:rate2m
          labels:
            hop: allow list
          expr: |
            sum(rate(envoy_http_downstream_rq_xx{envoy_http_conn_manager_prefix=~"https.*", envoy_response_code_class="4", namespace!~"${APP_NAMES}"}[2m]))
            - (sum(rate(envoy_cluster_upstream_rq{envoy_cluster_name=~"httproute/.+", envoy_response_code=~"4..", namespace!~"${APP_NAMES}"}[2m])) or vector(0))
        - record: hop:refusals:rate2m
          labels:
            hop: rate limit service
          expr: sum(rate(envoy_cluster_ratelimit_over_limit{envoy_cluster_name=~"httproute/inferadb/inferadb-engine.+", namespace!~"${APP_NAMES}"}[2m]))
        - record: hop:refusals:rate2m
          labels:
            hop: engine
          expr: |
            sum(service_code:responses:rate2m{service="engine", envoy_response_code=~"4..", namespace!~"${APP_NAMES}"}) - (
              sum(rate(envoy_cluster_ratelimit_over_limit{envoy_cluster_name=~"httproute/inferadb/inferadb-engine.+", namespace!~"${APP_NAMES}"}[2m])) or vector(0)
            )
        - record: engine:successes:rate2m
          expr: sum(service_code:responses:rate2m{service="engine", envoy_response_code=~"2..", namespace!~"${APP_NAMES}"}) or vector(0)
        # It has no value while most requests are refused, so a long outage does not become the usual state.
        - record: engine:usual_successes:rate10m
          expr: avg_over_time(engine:successes:rate2m{namespace!~"${APP_NAMES}"}[10m]) unless max(hop:refusals:rate2m{namespace!~"${APP_NAMES}"}) > engine:successes:rate2m{namespace!~"${APP_NAMES}"}
        # An average would include the last outage, and hide the next one.
        - record: hop:usual_refusals:rate10m
          expr: min_over_time(hop:refusals:rate2m{namespace!~"${APP_NAMES}"}[10m]) and hop:refusals:rate2m{namespace!~"${APP_NAMES}"} offset 5m and on () engine:usual_successes:rate10m{namespace!~"${APP_NAMES}"}
    - name: services
      rules:
        - alert: ServiceDown
          expr: service:ready_pods:max{namespace!~"${APP_NAMES}"} == 0
          for: 2m
          labels:
            severity: critical
            incident: serving
          annotations:
            summary: No pod of {{ $labels.service }} is ready.
            description: Its requests get 503, or reach a pod that is not ready. Run `flux inferadb status ${ENVIRONMENT}`.
            dashboard_url: ${DASHBOARD_URL/UID/services}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md
        # Not 500: the engine answers it for every denial (docs/deploy/images.md).
        - alert: ServiceUnavailable
          expr: |
            sum by (service) (service_code:responses:rate2m{envoy_response_code=~"50[234]", namespace!~"${APP_NAMES}"}) / service:requests:rate2m{namespace!~"${APP_NAMES}"} > 0.05
          for: 5m
          labels:
            severity: critical
            incident: serving
          annotations:
            summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.service }} get 502, 503 or 504."
            description: Its probes may still pass. Run `flux inferadb smoke`.
            dashboard_url: ${DASHBOARD_URL/UID/services}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md
        - alert: DashboardErrors
          expr: service:errors:rate2m{service="dashboard", namespace!~"${APP_NAMES}"} / service:requests:rate2m{namespace!~"${APP_NAMES}"} > 0.05
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value | humanizePercentage }} of the requests to the dashboard fail."
            description: The APIs do not depend on it. Read its log.
            dashboard_url: ${DASHBOARD_URL/UID/services}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md
        - alert: LatencyNotMeasured
          expr: |
            service_le:response_milliseconds:rate2m{service="engine", le="+Inf", namespace!~"${APP_NAMES}"}
            unless on (service) service_le:response_milliseconds:rate2m{le="200.0", namespace!~"${APP_NAMES}"}
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: The gateway has no bucket of 200 ms for {{ $labels.service }}, so its latency SLO cannot alert.
            description: Check `bootstrap` of the EnvoyProxy public.
            dashboard_url: ${DASHBOARD_URL/UID/services}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md
