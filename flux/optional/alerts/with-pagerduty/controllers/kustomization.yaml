# Opens an incident for each page.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: HelmRelease, name: kube-prometheus-stack }
    patch: |
      - op: add
        path: /spec/values/alertmanager/alertmanagerSpec/volumes/-
        value: { name: pagerduty, secret: { secretName: pagerduty, optional: true } }
      - op: add
        path: /spec/values/alertmanager/alertmanagerSpec/volumeMounts/-
        value: { name: pagerduty, mountPath: /etc/receivers/pagerduty, readOnly: true }
      - op: test
        path: /spec/values/alertmanager/config/receivers/2/name
        value: page
      - op: add
        path: /spec/values/alertmanager/config/receivers/2/pagerduty_configs
        value:
          - routing_key_file: /etc/receivers/pagerduty/routing_key
            # Only warnings, and the alerts of a standby, are grouped by their name.
            severity: "{{ if .GroupLabels.alertname }}warning{{ else }}critical{{ end }}"
            description: "{{ range .Alerts.Firing }}{{ .Labels.alertname }} in {{ .Labels.cluster }}: {{ .Annotations.summary }} {{ end }}"
            links:
              - { text: Runbook, href: "{{ (index .Alerts 0).Annotations.runbook_url }}" }
              - { text: Dashboard, href: "{{ (index .Alerts 0).Annotations.dashboard_url }}" }
