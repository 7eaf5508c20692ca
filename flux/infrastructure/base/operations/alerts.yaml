apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: external-secrets
  namespace: external-secrets
spec:
  groups:
    - name: external-secrets
      rules:
        - alert: ExternalSecretNotSynced
          expr: max by (namespace, name) (externalsecret_status_condition{condition="Ready", status="False"}) == 1
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: An ExternalSecret cannot be read from the store.
            description: The Secret of {{ $labels.namespace }}/{{ $labels.name }} is missing or no longer updated.
            runbook_url: https://github.com/inferadb/deploy/blob/main/docs/runbooks/break-glass.md#the-secret-store-is-down
