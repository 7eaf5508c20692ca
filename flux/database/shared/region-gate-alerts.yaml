# The gate of a standby is always closed, so ../roles/standby removes this.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: region-gate
  namespace: inferadb
  labels:
    inferadb.com/database-role: active
spec:
  groups:
    - name: region-gate
      rules:
        - alert: RegionGateNotOpen
          expr: min(region_gate_open{namespace!~"${APP_NAMES}"}) == 0 or absent(region_gate_open{namespace!~"${APP_NAMES}"})
          for: 10m
          labels:
            severity: critical
            incident: serving
          annotations:
            summary: ${CLUSTER_NAME} is active, but its gate keeps the clients of the database from becoming ready.
            description: Another region serves the public name, the database cannot or is new, or no gate answers. Run `flux inferadb status`, and read the log of the Deployment region-gate.
            dashboard_url: ${DASHBOARD_URL/UID/fleet}
            runbook_url: ${RUNBOOKS_URL}/region-failover.md
