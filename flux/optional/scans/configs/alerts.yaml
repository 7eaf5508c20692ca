apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: vulnerabilities
  namespace: trivy-system
spec:
  groups:
    - name: vulnerabilities
      rules:
        # Not a warning: a finding without a fix would keep `status` from ever being healthy.
        - alert: ImageVulnerable
          expr: max by (namespace, image_repository, image_tag) (trivy_image_vulnerabilities{severity="Critical"}) > 0
          for: 1h
          labels:
            severity: info
          annotations:
            summary: "{{ $labels.image_repository }}:{{ $labels.image_tag }} has {{ $value }} critical vulnerabilities."
            description: Read its VulnerabilityReport, and update the image.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/workloads.md
