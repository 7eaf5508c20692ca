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
          expr: absent(up{job="envoy-gateway-system/envoy-public", namespace!~"${APP_NAMES}"} == 1)
          for: 2m
          labels:
            severity: critical
            incident: serving
          annotations:
            summary: No proxy of the gateway is running in ${CLUSTER_NAME}.
            description: The region does not answer requests. Check the Deployment envoy-public in envoy-gateway-system.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md#repair-the-gateway
        - alert: PoolFull
          expr: |
            sum by (envoy_cluster_name) (
              increase(envoy_cluster_upstream_rq_active_overflow{namespace!~"${APP_NAMES}"}[5m]) + increase(envoy_cluster_upstream_rq_pending_overflow{namespace!~"${APP_NAMES}"}[5m])
            ) > 0
          labels:
            severity: warning
          annotations:
            summary: The gateway refuses requests, because {{ $labels.envoy_cluster_name }} has too many open ones.
            description: Other routes have their own pools.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md#make-room-for-streams
