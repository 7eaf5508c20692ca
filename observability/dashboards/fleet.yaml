title: Fleet
question: Does InferaDB serve its clients, and from which region?
folder: dashboards/operations/grafana
panels:
  - title: Public name answers
    unit: bool
    legend: "from {{cluster}}"
    query: max by (cluster) (probe_success)
  - title: Firing alerts
    type: table
    query: count by (cluster, severity, alertname) (ALERTS{alertstate="firing"})
  - title: Requests
    unit: reqps
    legend: "{{cluster}} {{service}}"
    query: service:requests:rate2m
  - title: Failed requests
    unit: percentunit
    legend: "{{cluster}} {{service}}"
    query: service:errors:rate2m / (service:requests:rate2m > 0)
  - title: Database available
    unit: bool
    legend: "{{cluster}}"
    query: max by (cluster) (fdb_database_available)
  - title: Replication lag
    unit: s
    legend: "from {{cluster}}"
    query: max by (cluster) (fdb_dr_lag_seconds)
  - title: Region gate open
    unit: bool
    legend: "{{cluster}}"
    query: min by (cluster) (region_gate_open)
  - title: Scraped targets
    unit: short
    legend: "{{cluster}}"
    query: sum by (cluster) (up)
