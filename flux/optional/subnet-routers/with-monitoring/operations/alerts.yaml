apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: subnet-routers
  namespace: tailscale
spec:
  groups:
    - name: subnet-routers
      rules:
        - alert: SubnetRouterOffline
          expr: |
            time() - max(
              kube_cronjob_status_last_successful_time{cronjob="subnet-router-check", namespace!~"${APP_NAMES}"}
              or kube_cronjob_created{cronjob="subnet-router-check", namespace!~"${APP_NAMES}"}
            ) > 900
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: A subnet router of ${CLUSTER_NAME} is offline, or Tailscale does not answer.
            description: Without the routers, nobody reaches the APIs of the cluster.
            dashboard_url: ${DASHBOARD_URL/UID/nodes}
            runbook_url: ${RUNBOOKS_URL}/break-glass.md#repair-a-subnet-router
