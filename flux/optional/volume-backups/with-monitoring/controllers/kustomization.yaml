apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../../../../common/object-state
patches:
  # The claims that need no backup.
  - target: { kind: HelmRelease, name: kube-prometheus-stack }
    patch: |
      - op: add
        path: /spec/values/kube-state-metrics/metricLabelsAllowlist/-
        value: persistentvolumeclaims=[cnpg.io/cluster]
      - op: add
        path: /spec/values/kube-state-metrics/metricAnnotationsAllowList
        value: ["persistentvolumeclaims=[k8up.io/backup]"]
