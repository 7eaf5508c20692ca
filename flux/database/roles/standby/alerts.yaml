apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: foundationdb-standby
  namespace: inferadb
spec:
  groups:
    - name: foundationdb-standby
      rules:
        - alert: FoundationDBReplicationStopped
          expr: max(fdb_dr_complete_copy{namespace!~"${APP_NAMES}"}) == 0
          for: 15m
          labels:
            severity: critical
            incident: replication
          annotations:
            summary: ${CLUSTER_NAME} does not receive a complete copy of the active region.
            description: The agents are down or cannot check the active region, or the replication has not finished its first copy.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/replication.md
        - alert: FoundationDBReplicationStale
          # The agents stop soon after a cut of the link, and then report no copy.
          expr: |
            min(fdb_heartbeat_age_seconds{namespace!~"${APP_NAMES}"}) > 60 and max(max_over_time(fdb_dr_complete_copy{namespace!~"${APP_NAMES}"}[15m])) == 1
            or max(fdb_dr_complete_copy{namespace!~"${APP_NAMES}"}) == 1 unless min(fdb_heartbeat_age_seconds{namespace!~"${APP_NAMES}"})
          for: 2m
          labels:
            severity: critical
            incident: replication
          annotations:
            summary: The copy in ${CLUSTER_NAME} has no recent heartbeat of the active region.
            description: A failover would lose all commits since the last one.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/replication.md
        - alert: FoundationDBReplicationRelayed
          expr: |
            sum(rate(tailscaled_inbound_bytes_total{path="derp", namespace!~"${APP_NAMES}"}[5m])) > sum(rate(tailscaled_inbound_bytes_total{namespace!~"${APP_NAMES}"}[5m])) / 2
            or absent(tailscaled_inbound_bytes_total{namespace!~"${APP_NAMES}"})
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: The replication to ${CLUSTER_NAME} uses Tailscale's public relays, or its path is unknown.
            description: These relays limit the bandwidth, so the standby can fall behind.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/replication.md
        # The gate compares the epochs, so this fires even if the database cannot record its fence.
        - alert: FoundationDBStandbyOutdated
          expr: max(region_gate_outdated{namespace!~"${APP_NAMES}"}) == 1
          for: 5m
          labels:
            severity: critical
            incident: replication
          annotations:
            summary: The copy in ${CLUSTER_NAME} has a lower epoch than the region that serves clients.
            description: It cannot take over. `flux inferadb status ${ENVIRONMENT}` gives the next step.
            dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
            runbook_url: ${RUNBOOKS_URL}/replication.md
