apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: credentials
  namespace: monitoring
spec:
  groups:
    - name: credentials
      rules:
        - alert: ExternalSecretNotSynced
          expr: max by (namespace, name) (externalsecret_status_condition{condition="Ready", status="False"}) == 1
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: The ExternalSecret {{ $labels.namespace }}/{{ $labels.name }} cannot be read from the store.
            description: Its Secret is missing or no longer updated.
            dashboard_url: ${DASHBOARD_URL/UID/flux}
            runbook_url: ${RUNBOOKS_URL}/break-glass.md#the-secret-store-is-down
        - alert: CertificateNotReady
          expr: max by (namespace, name) (certmanager_certificate_ready_status{condition="True"}) == 0
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: The certificate {{ $labels.namespace }}/{{ $labels.name }} is not ready.
            description: Run `kubectl -n {{ $labels.namespace }} describe certificate/{{ $labels.name }}`.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/certificate-rotation.md#renew-a-certificate
        - alert: CertificateNotRenewed
          expr: time() - max by (namespace, name) (certmanager_certificate_renewal_timestamp_seconds > 0) > 3600
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: The renewal of {{ $labels.namespace }}/{{ $labels.name }} is {{ $value | humanizeDuration }} late.
            description: Run `kubectl -n {{ $labels.namespace }} describe certificate/{{ $labels.name }}`.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/certificate-rotation.md#renew-a-certificate
        - alert: CertificateExpiring
          expr: |
            min by (namespace, name) (
              certmanager_certificate_expiration_timestamp_seconds{namespace=~"envoy-gateway-system|inferadb|fdb-dr"} > 0
            ) - time() < 2 * 86400
          for: 15m
          labels:
            severity: critical
            incident: certificate
          annotations:
            summary: The certificate {{ $labels.namespace }}/{{ $labels.name }} expires in {{ $value | humanizeDuration }}.
            description: Clients then cannot connect. Run `kubectl -n {{ $labels.namespace }} describe certificate/{{ $labels.name }}`.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/certificate-rotation.md#renew-a-certificate
