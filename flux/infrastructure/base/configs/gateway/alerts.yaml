# The job of a PodMonitor is NAMESPACE/NAME.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: gateway
  namespace: envoy-gateway-system
spec:
  groups:
    - name: gateway
      rules:
        - alert: GatewayDown
          expr: absent(up{job="envoy-gateway-system/envoy-public"} == 1)
          for: 2m
          labels:
            severity: critical
            incident: serving
          annotations:
            summary: No proxy of the gateway is running in ${CLUSTER_NAME}.
            description: The region does not answer requests. Check the Deployment envoy-public in envoy-gateway-system.
            dashboard_url: http://localhost:3000/d/region?var-cluster=${CLUSTER_NAME}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md#repair-the-gateway
        - alert: HighRateLimitHits
          expr: sum(rate(envoy_cluster_ratelimit_over_limit[5m])) > 100
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: The gateway rejects {{ $value | humanize }} requests a second.
            description: Its access log shows the clients with status 429.
            dashboard_url: http://localhost:3000/d/region?var-cluster=${CLUSTER_NAME}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md#repair-the-gateway
        - alert: RateLimitServiceDown
          expr: absent(up{job="envoy-gateway-system/envoy-ratelimit"} == 1)
          for: 2m
          labels:
            severity: warning
          annotations:
            summary: No replica of the rate limit service is running in ${CLUSTER_NAME}.
            description: All requests pass without limits. Check the Deployment envoy-ratelimit in envoy-gateway-system.
            dashboard_url: http://localhost:3000/d/region?var-cluster=${CLUSTER_NAME}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md#repair-the-gateway
        - alert: RateLimitsNotEnforced
          expr: sum(rate(envoy_cluster_ratelimit_failure_mode_allowed[5m])) > 1
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value | humanize }} requests a second pass without a rate limit decision."
            description: The rate limit service fails or is too slow. Check the Deployment valkey in envoy-gateway-system.
            dashboard_url: http://localhost:3000/d/region?var-cluster=${CLUSTER_NAME}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md#repair-the-gateway
        - alert: PoolFull
          expr: |
            sum by (envoy_cluster_name) (
              increase(envoy_cluster_upstream_rq_active_overflow[5m]) + increase(envoy_cluster_upstream_rq_pending_overflow[5m])
            ) > 0
          labels:
            severity: warning
          annotations:
            summary: The gateway refuses requests, because {{ $labels.envoy_cluster_name }} has too many open ones.
            description: Other routes have their own pools.
            dashboard_url: http://localhost:3000/d/services?var-cluster=${CLUSTER_NAME}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md#make-room-for-streams
        # Envoy creates the counter with the first refusal, so `increase` would miss a burst.
        - alert: WatchesRefused
          expr: |
            sum(
              envoy_cluster_ratelimit_over_limit{envoy_cluster_name=~".+/engine-watches.+"}
              - envoy_cluster_ratelimit_over_limit offset 5m
              or envoy_cluster_ratelimit_over_limit{envoy_cluster_name=~".+/engine-watches.+"}
            ) > 0
          labels:
            severity: warning
          annotations:
            summary: The gateway has refused {{ $value | humanize }} watches of clients that are above their limit.
            description: Its access log shows the clients with status 429.
            dashboard_url: http://localhost:3000/d/services?var-cluster=${CLUSTER_NAME}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md#make-room-for-streams
