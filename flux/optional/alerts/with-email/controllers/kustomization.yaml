# Sends an email for each page, and one when it ends.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - network-policies.yaml
patches:
  - target: { kind: HelmRelease, name: kube-prometheus-stack }
    patch: |
      - op: add
        path: /spec/values/alertmanager/alertmanagerSpec/volumes/-
        value: { name: email, secret: { secretName: email, optional: true } }
      - op: add
        path: /spec/values/alertmanager/alertmanagerSpec/volumeMounts/-
        value: { name: email, mountPath: /etc/receivers/email, readOnly: true }
      - op: test
        path: /spec/values/alertmanager/config/receivers/2/name
        value: page
      - op: add
        path: /spec/values/alertmanager/config/receivers/2/email_configs
        value:
          - to: ${ALERT_EMAIL_TO}
            from: ${ALERT_EMAIL_FROM}
            smarthost: ${ALERT_SMTP_HOST}:${ALERT_SMTP_PORT}
            auth_username: ${ALERT_SMTP_USERNAME}
            auth_password_file: /etc/receivers/email/password
            send_resolved: true
            headers:
              Subject: "[{{ .Status }}] {{ range .Alerts }}{{ .Annotations.summary }} {{ end }}"
