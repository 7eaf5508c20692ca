# An app chooses the names and labels of its own alerts. This label marks them, and gives each its own incident.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: HelmRelease, name: kube-prometheus-stack }
    patch: |
      - op: add
        path: /spec/values/prometheus/prometheusSpec/additionalAlertRelabelConfigs/-
        value:
          source_labels: [namespace, alertname]
          separator: /
          regex: ((${APP_NAMES})/(?s:.*))
          target_label: incident
          replacement: namespace-$1
