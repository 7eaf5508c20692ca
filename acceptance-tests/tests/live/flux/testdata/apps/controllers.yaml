# Pages go to a webhook, which unlike PagerDuty joins no notifications.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: HelmRelease, name: kube-prometheus-stack }
    patch: |
      - op: replace
        path: /spec/values/alertmanager/config/receivers/2
        value: { name: page, webhook_configs: [{ url: "http://10.5.0.1:9099" }] }
