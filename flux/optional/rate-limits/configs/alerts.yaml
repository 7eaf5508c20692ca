apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: rate-limits
  namespace: envoy-gateway-system
spec:
  groups:
    - name: rate-limits
      rules:
        - alert: HighRateLimitHits
          expr: sum(rate(envoy_cluster_ratelimit_over_limit{namespace!~"${APP_NAMES}"}[5m])) > 100
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: The gateway rejects {{ $value | humanize }} requests a second.
            description: Its access log shows the clients with status 429.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md#repair-the-rate-limits
        - alert: RateLimitServiceDown
          expr: absent(up{job="envoy-gateway-system/envoy-ratelimit", namespace!~"${APP_NAMES}"} == 1)
          for: 2m
          labels:
            severity: warning
          annotations:
            summary: No replica of the rate limit service is running in ${CLUSTER_NAME}.
            description: All requests pass without limits. Check the Deployment envoy-ratelimit in envoy-gateway-system.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md#repair-the-rate-limits
        - alert: RateLimitsNotEnforced
          expr: sum(rate(envoy_cluster_ratelimit_failure_mode_allowed{namespace!~"${APP_NAMES}"}[5m])) > 1
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value | humanize }} requests a second pass without a rate limit decision."
            description: The rate limit service fails or is too slow. Check the Deployment valkey in envoy-gateway-system.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md#repair-the-rate-limits
