# `> 0` leaves out windows without requests: one 0/0 would make the budget NaN for 30 days.
apiVersion: sloth.slok.dev/v1
kind: PrometheusServiceLevel
metadata:
  name: slo-control
  namespace: monitoring
spec:
  service: control
  slos:
    - name: availability
      objective: 99.9
      description: started HTTP requests that get a status below 500
      sli:
        events:
          errorQuery: |-
            sum(sum_over_time(service:errors:rate2m{service="control", namespace!~"${APP_NAMES}"}[{{.window}}]))
          totalQuery: |-
            sum(sum_over_time(service:requests:rate2m{service="control", namespace!~"${APP_NAMES}"}[{{.window}}])) > 0
      alerting:
        name: ControlAvailabilityBudgetBurn
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to control fail."
          description: At this rate, the error budget does not last 30 days.
          dashboard_url: ${DASHBOARD_URL/UID/services}
          runbook_url: ${RUNBOOKS_URL}/service-errors.md
        pageAlert:
          labels: { severity: critical, incident: serving }
        ticketAlert:
          labels: { severity: warning }
