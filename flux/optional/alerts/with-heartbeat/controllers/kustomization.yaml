# A service outside the cluster pages when these requests stop.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: HelmRelease, name: kube-prometheus-stack }
    patch: |
      - op: add
        path: /spec/values/alertmanager/alertmanagerSpec/volumes/-
        value: { name: heartbeat, secret: { secretName: heartbeat, optional: true } }
      - op: add
        path: /spec/values/alertmanager/alertmanagerSpec/volumeMounts/-
        value: { name: heartbeat, mountPath: /etc/receivers/heartbeat, readOnly: true }
      - op: test
        path: /spec/values/alertmanager/config/receivers/0/name
        value: heartbeat
      - op: add
        path: /spec/values/alertmanager/config/receivers/0/webhook_configs
        value:
          - url_file: /etc/receivers/heartbeat/url
            send_resolved: false
