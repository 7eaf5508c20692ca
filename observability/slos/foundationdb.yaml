# One failed probe is already a fast burn, and every recovery can cause one. So these only warn, and
# FoundationDBUnavailable pages.
apiVersion: sloth.slok.dev/v1
kind: PrometheusServiceLevel
metadata:
  name: slo-foundationdb
  namespace: monitoring
spec:
  service: foundationdb
  slos:
    - name: read
      objective: 99.99
      description: status probes whose read succeeds within 5 seconds
      sli:
        events:
          errorQuery: |-
            sum(count_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[{{.window}}])) - sum(sum_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[{{.window}}]))
          totalQuery: |-
            sum(count_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[{{.window}}]))
      alerting:
        name: FoundationDBReadBudgetBurn
        annotations:
          summary: "{{ $value | humanizePercentage }} of the database's read probes fail."
          description: At this rate, the error budget does not last 30 days.
          dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
          runbook_url: ${RUNBOOKS_URL}/fdb-cluster-recovery.md
        pageAlert:
          labels: { severity: warning }
        ticketAlert:
          labels: { severity: warning }
    - name: write
      objective: 99.9
      description: status probes whose commit succeeds within 5 seconds
      sli:
        events:
          errorQuery: |-
            sum(count_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[{{.window}}])) - sum(sum_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[{{.window}}]))
          totalQuery: |-
            sum(count_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[{{.window}}]))
      alerting:
        name: FoundationDBWriteBudgetBurn
        annotations:
          summary: "{{ $value | humanizePercentage }} of the database's commit probes fail."
          description: At this rate, the error budget does not last 30 days.
          dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
          runbook_url: ${RUNBOOKS_URL}/fdb-cluster-recovery.md
        pageAlert:
          labels: { severity: warning }
        ticketAlert:
          labels: { severity: warning }
