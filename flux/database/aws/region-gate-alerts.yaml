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
          expr: min(region_gate_open) == 0 or absent(region_gate_open)
          for: 10m
          labels:
            severity: critical
          annotations:
            summary: This region is active, but its gate keeps engine and control from becoming ready.
            description: Another region serves the public name, or no gate answers. Read the log of the Deployment region-gate.
