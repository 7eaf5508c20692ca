# Each series of an app has its namespace. The selectors leave those out, so that no app can forge the figures of another.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: app-${APP}
  namespace: monitoring
spec:
  groups:
    - name: app-${APP}
      rules:
        - record: app:requests:rate2m
          labels:
            app: ${APP}
          expr: |
            sum(rate(envoy_cluster_upstream_rq{namespace!~"${APP_NAMES}", envoy_cluster_name=~"(http|grpc)route/${APP}/.+"}[2m]))
        # Envoy has no series for a status until it has sent it.
        - record: app:errors:rate2m
          labels:
            app: ${APP}
          expr: |
            sum(rate(envoy_cluster_upstream_rq{namespace!~"${APP_NAMES}", envoy_cluster_name=~"(http|grpc)route/${APP}/.+", envoy_response_code=~"5.."}[2m]))
            or 0 * sum(app:requests:rate2m{app="${APP}", namespace=""})
        # A request that hangs gets no status, because apps have no deadline.
        - record: app:started:rate2m
          labels:
            app: ${APP}
          expr: |
            sum(rate(envoy_cluster_upstream_rq_total{namespace!~"${APP_NAMES}", envoy_cluster_name=~"(http|grpc)route/${APP}/.+"}[2m]))
        - record: app:failed:rate2m
          labels:
            app: ${APP}
          expr: |
            sum(app:started:rate2m{app="${APP}", namespace=""}) - (sum(app:requests:rate2m{app="${APP}", namespace=""} - app:errors:rate2m) or vector(0))
        - record: app:timed:rate2m
          labels:
            app: ${APP}
          expr: |
            sum(rate(envoy_cluster_upstream_rq_time_bucket{namespace!~"${APP_NAMES}", envoy_cluster_name=~"(http|grpc)route/${APP}/.+", le="+Inf"}[2m]))
        - record: app:slow:rate2m
          labels:
            app: ${APP}
          expr: |
            sum(app:timed:rate2m{app="${APP}", namespace=""})
            - sum(rate(envoy_cluster_upstream_rq_time_bucket{namespace!~"${APP_NAMES}", envoy_cluster_name=~"(http|grpc)route/${APP}/.+", le=~"${APP_LATENCY_MS}([.]0)?"}[2m]))
        # One alert for all symptoms, because an email or a webhook would be sent again for each. Without a pod, the gateway
        # counts a request for no route, so only the probes notice. Otherwise, most requests fail or hang, or the errors use 2%
        # of a month's budget in an hour. Both need more than one stray request.
        - alert: AppDown
          expr: |
            group by (app) (
              probe_success{app="${APP}", namespace!~"${APP_NAMES}"} == 0
              or (app:failed:rate2m{app="${APP}", namespace=""} / app:started:rate2m > 0.5 and app:failed:rate2m > 0.02)
              or (
                sum_over_time(app:errors:rate2m{app="${APP}", namespace=""}[1h]) / sum_over_time(app:requests:rate2m{app="${APP}", namespace=""}[1h]) > 14.4 * (1 - ${APP_AVAILABILITY} / 100)
                and app:errors:rate2m / app:requests:rate2m > 14.4 * (1 - ${APP_AVAILABILITY} / 100)
                and app:errors:rate2m > 0.02
              )
            )
          for: 3m
          labels:
            severity: critical
            incident: app-${APP}
          annotations:
            summary: The app ${APP} fails in ${CLUSTER_NAME}.
            description: Its health check fails, or its requests hang or get 5xx. Run `flux inferadb status ${ENVIRONMENT}`.
            dashboard_url: ${DASHBOARD_URL/UID/apps}
            runbook_url: ${RUNBOOKS_URL}/app-errors.md
        - alert: AppErrorBudgetBurning
          expr: |
            sum_over_time(app:errors:rate2m{app="${APP}", namespace=""}[6h]) / sum_over_time(app:requests:rate2m{app="${APP}", namespace=""}[6h]) > 6 * (1 - ${APP_AVAILABILITY} / 100)
            and sum_over_time(app:errors:rate2m{app="${APP}", namespace=""}[30m]) / sum_over_time(app:requests:rate2m{app="${APP}", namespace=""}[30m]) > 6 * (1 - ${APP_AVAILABILITY} / 100)
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value | humanizePercentage }} of the requests to ${APP} have failed in six hours."
            description: That uses the error budget of a month in five days.
            dashboard_url: ${DASHBOARD_URL/UID/apps}
            runbook_url: ${RUNBOOKS_URL}/app-errors.md#meet-the-objectives
        - alert: AppSlow
          expr: |
            sum_over_time(app:slow:rate2m{app="${APP}", namespace=""}[1h]) / sum_over_time(app:timed:rate2m{app="${APP}", namespace=""}[1h]) > 0.05
            and app:slow:rate2m / app:timed:rate2m > 0.05
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value | humanizePercentage }} of the requests to ${APP} have taken more than ${APP_LATENCY_MS} ms in an hour."
            description: Its objective allows 5%.
            dashboard_url: ${DASHBOARD_URL/UID/apps}
            runbook_url: ${RUNBOOKS_URL}/app-errors.md#meet-the-objectives
