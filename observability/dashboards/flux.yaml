title: Flux
question: Has this cluster applied the latest commit?
folder: dashboards/operations/grafana
panels:
  - title: Kustomizations
    type: table
    query: max by (name, ready, reason, suspended, revision) (flux_resource_info{cluster="$cluster", kind="Kustomization"})
  - title: Helm releases
    type: table
    query: max by (name, ready, reason, suspended, revision) (flux_resource_info{cluster="$cluster", kind="HelmRelease"})
  - title: Objects by readiness
    unit: short
    legend: "{{kind}}: {{ready}}"
    query: count by (kind, ready) (flux_resource_info{cluster="$cluster"})
  - title: ExternalSecrets that fail
    unit: short
    legend: "{{namespace}}"
    query: sum by (namespace) (externalsecret_status_condition{cluster="$cluster", condition="Ready", status="False"})
