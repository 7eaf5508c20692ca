# A standby answers every request with an error, so its role removes these rules with the engine.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: clients
  namespace: inferadb
  labels:
    app.kubernetes.io/component: engine
spec:
  groups:
    - name: clients
      rules:
        - alert: ChecksFailing
          expr: avg by (service) (avg_over_time(inferadb_probe_success{namespace!~"${APP_NAMES}"}[2m])) < 0.5
          for: 1m
          labels:
            severity: critical
            incident: serving
          annotations:
            summary: Most requests of the probe to {{ $labels.service }} fail.
            description: Run `flux inferadb status ${ENVIRONMENT}`, which names the broken hop.
            dashboard_url: ${DASHBOARD_URL/UID/services}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md#repair-the-broken-hop
        - alert: ProbeMissing
          expr: absent(inferadb_probe_timestamp_seconds{namespace!~"${APP_NAMES}"}) or time() - max(inferadb_probe_timestamp_seconds{namespace!~"${APP_NAMES}"}) > 180
          for: 10m
          labels:
            severity: critical
            incident: monitoring
          annotations:
            summary: The probe of ${CLUSTER_NAME} does not report, so an outage may not page.
            description: Check the Deployment probe. No canary passes without it.
            dashboard_url: ${DASHBOARD_URL/UID/services}
            runbook_url: ${RUNBOOKS_URL}/monitoring-down.md
        - alert: GatewayErrors
          expr: |
            (services:gateway_errors:rate2m{namespace!~"${APP_NAMES}"} > 0.1)
            / sum(rate(envoy_http_downstream_rq_xx{envoy_http_conn_manager_prefix=~"https.*", namespace!~"${APP_NAMES}"}[2m])) > 0.25
          for: 2m
          labels:
            severity: critical
            incident: serving
          annotations:
            summary: The gateway itself fails {{ $value | humanizePercentage }} of the requests.
            description: A route or a policy is invalid, or a service has no pod. Run `flux inferadb status ${ENVIRONMENT}`.
            dashboard_url: ${DASHBOARD_URL/UID/services}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md#repair-the-broken-hop
        # Refusals must have replaced successes. Otherwise, a scanner or one client with a wrong token could page.
        - alert: RequestsRefused
          expr: |
            hop:refusals:rate2m{namespace!~"${APP_NAMES}"} > scalar(engine:successes:rate2m{namespace!~"${APP_NAMES}"}) > scalar(last_over_time(engine:usual_successes:rate10m{namespace!~"${APP_NAMES}"}[1d])) / 4
            and on () engine:successes:rate2m{namespace!~"${APP_NAMES}"} < last_over_time(engine:usual_successes:rate10m{namespace!~"${APP_NAMES}"}[1d]) / 2
            unless hop:refusals:rate2m{namespace!~"${APP_NAMES}"} < last_over_time(hop:usual_refusals:rate10m{namespace!~"${APP_NAMES}"}[1d]) * 1.5
          for: 1m
          labels:
            severity: critical
            incident: serving
          annotations:
            summary: The {{ $labels.hop }} refuses {{ $value | humanize }} requests a second, and most checks have stopped.
            description: The probe may still pass, because it has its own address and token.
            dashboard_url: ${DASHBOARD_URL/UID/services}
            runbook_url: ${RUNBOOKS_URL}/service-errors.md#repair-the-broken-hop
