# `> 0` leaves out windows without requests: one 0/0 would make the budget NaN for 30 days.
apiVersion: sloth.slok.dev/v1
kind: PrometheusServiceLevel
metadata:
  name: slo-engine
  namespace: monitoring
spec:
  service: engine
  slos:
    - name: availability
      objective: 99.9
      description: started HTTP requests that get a status below 500
      sli:
        events:
          errorQuery: |-
            sum(sum_over_time(service:errors:rate2m{service="engine", namespace!~"${APP_NAMES}"}[{{.window}}]))
          totalQuery: |-
            sum(sum_over_time(service:requests:rate2m{service="engine", namespace!~"${APP_NAMES}"}[{{.window}}])) > 0
      alerting:
        name: EngineAvailabilityBudgetBurn
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to the engine fail."
          description: At this rate, the error budget does not last 30 days.
          dashboard_url: ${DASHBOARD_URL/UID/services}
          runbook_url: ${RUNBOOKS_URL}/service-errors.md
        pageAlert:
          labels: { severity: critical, incident: serving }
        ticketAlert:
          labels: { severity: warning }
    - name: latency
      objective: 99
      description: HTTP requests that take at most 200 ms
      sli:
        events:
          errorQuery: |-
            sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="+Inf", namespace!~"${APP_NAMES}"}[{{.window}}]))
            - sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="200.0", namespace!~"${APP_NAMES}"}[{{.window}}]))
          totalQuery: |-
            sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="+Inf", namespace!~"${APP_NAMES}"}[{{.window}}])) > 0
      alerting:
        name: EngineLatencyBudgetBurn
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to the engine take more than 200 ms."
          description: At this rate, the error budget does not last 30 days.
          dashboard_url: ${DASHBOARD_URL/UID/services}
          runbook_url: ${RUNBOOKS_URL}/service-errors.md
        pageAlert:
          labels: { severity: critical, incident: serving }
        ticketAlert:
          labels: { severity: warning }
