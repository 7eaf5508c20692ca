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
          annotations:
            summary: No proxy of the gateway is running
            description: The region does not answer requests. Check the Deployment envoy-public in envoy-gateway-system.
        # Not 500: the engine answers it for every denial (docs/images.md).
        - alert: ServiceUnavailable
          expr: |
            sum by (envoy_cluster_name) (rate(envoy_cluster_upstream_rq{envoy_cluster_name=~"httproute/inferadb/inferadb-.+", envoy_response_code=~"50[234]"}[5m]))
            /
            sum by (envoy_cluster_name) (rate(envoy_cluster_upstream_rq{envoy_cluster_name=~"httproute/inferadb/inferadb-.+"}[5m]))
            > 0.05
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: A service answers 502, 503 or 504
            description: "{{ $value | humanizePercentage }} of the requests to {{ $labels.envoy_cluster_name }} fail. Run `flux inferadb smoke`."
    - name: rate-limiting
      rules:
        - alert: HighRateLimitHits
          expr: sum(rate(envoy_cluster_ratelimit_over_limit{job="envoy-gateway-system/envoy-public"}[5m])) > 100
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: Many requests exceed a rate limit
            description: The gateway rejects {{ $value | humanize }} requests a second. Its access log shows the clients with status 429.
        - alert: RateLimitServiceDown
          expr: absent(up{job="envoy-gateway-system/envoy-ratelimit"} == 1)
          for: 2m
          labels:
            severity: critical
          annotations:
            summary: No replica of the rate limit service is running
            description: All requests pass without limits. Check the Deployment envoy-ratelimit in envoy-gateway-system.
        - alert: RateLimitsNotEnforced
          expr: sum(rate(envoy_cluster_ratelimit_failure_mode_allowed{job="envoy-gateway-system/envoy-public"}[5m])) > 1
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: Requests pass without a rate limit decision
            description: The rate limit service fails or is too slow for {{ $value | humanize }} requests a second. Check the Deployment valkey in envoy-gateway-system.
