# Posts each page as Alertmanager's JSON.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: HelmRelease, name: kube-prometheus-stack }
    patch: |
      - op: add
        path: /spec/values/alertmanager/alertmanagerSpec/volumes/-
        value: { name: webhook, secret: { secretName: webhook, optional: true } }
      - op: add
        path: /spec/values/alertmanager/alertmanagerSpec/volumeMounts/-
        value: { name: webhook, mountPath: /etc/receivers/webhook, readOnly: true }
      - op: test
        path: /spec/values/alertmanager/config/receivers/2/name
        value: page
      - op: add
        path: /spec/values/alertmanager/config/receivers/2/webhook_configs
        value:
          - url_file: /etc/receivers/webhook/url
