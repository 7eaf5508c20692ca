apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: standby-readiness
  namespace: inferadb
spec:
  groups:
    - name: standby-readiness
      rules:
        # A Secret outlasts an outage of the store, so the condition of its ExternalSecret does not matter.
        - alert: StandbySecretMissing
          expr: |
            max by (name) (externalsecret_status_condition{namespace="inferadb"})
            unless on (name) label_replace(kube_secret_info{namespace="inferadb"}, "name", "$1", "secret", "(.+)")
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: The standby ${CLUSTER_NAME} does not have the Secret {{ $labels.name }}.
            description: After a failover, engine or control could not start.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/standby-not-ready.md
        - alert: StandbyImagesMissing
          expr: absent(kube_daemonset_status_number_unavailable{namespace="inferadb", daemonset="standby-images"} == 0)
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: A node of the standby ${CLUSTER_NAME} does not have the images of engine and control.
            description: A failover would need the registry.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/standby-not-ready.md
        - alert: StandbyArtifactMissing
          expr: absent(kube_deployment_status_replicas_available{namespace="flux-system", deployment="artifact-copy"} > 0)
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: The standby ${CLUSTER_NAME} has no current copy of Flux' artifact.
            description: A failover could need the Git host.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/standby-not-ready.md
