# Posts all alerts to one channel.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: HelmRelease, name: kube-prometheus-stack }
    patch: |
      - op: add
        path: /spec/values/alertmanager/alertmanagerSpec/volumes/-
        value: { name: slack, secret: { secretName: slack, optional: true } }
      - op: add
        path: /spec/values/alertmanager/alertmanagerSpec/volumeMounts/-
        value: { name: slack, mountPath: /etc/receivers/slack, readOnly: true }
      - op: replace
        path: /spec/values/alertmanager/config/route/receiver
        value: notify
      - op: test
        path: /spec/values/alertmanager/config/receivers/1/name
        value: notify
      - op: add
        path: /spec/values/alertmanager/config/receivers/1/slack_configs
        value: &slack
          - api_url: https://slack.com/api/chat.postMessage
            http_config:
              authorization:
                credentials_file: /etc/receivers/slack/token
            channel: alerts
            text: |-
              {{ range .Alerts }}*{{ .Labels.alertname }}*{{ with .Annotations }} {{ .summary }} {{ .description }}
              <{{ .runbook_url }}|Runbook>{{ with .dashboard_url }} <{{ . }}|Dashboard>{{ end }}
              {{ end }}{{ end }}
            send_resolved: true
      - op: test
        path: /spec/values/alertmanager/config/receivers/2/name
        value: page
      - op: add
        path: /spec/values/alertmanager/config/receivers/2/slack_configs
        value: *slack
