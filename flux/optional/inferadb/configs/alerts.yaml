apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: watches
  namespace: envoy-gateway-system
spec:
  groups:
    - name: watches
      rules:
        # Envoy creates the counter with the first refusal, so `increase` would miss a burst.
        - alert: WatchesRefused
          expr: |
            sum(
              envoy_cluster_ratelimit_over_limit{envoy_cluster_name=~".+/engine-watches.+", namespace!~"${APP_NAMES}"}
              - envoy_cluster_ratelimit_over_limit{namespace!~"${APP_NAMES}"} offset 5m
              or envoy_cluster_ratelimit_over_limit{envoy_cluster_name=~".+/engine-watches.+", namespace!~"${APP_NAMES}"}
            ) > 0
          labels:
            severity: warning
          annotations:
            summary: The gateway has refused {{ $value | humanize }} watches of clients that are above their limit.
            description: Its access log shows the clients with status 429.
            dashboard_url: ${DASHBOARD_URL/UID/services}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md#make-room-for-streams
