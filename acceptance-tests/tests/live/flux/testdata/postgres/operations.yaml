apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  # Its image is missing.
  - target: { kind: HelmRelease, name: node-exporter }
    patch: |
      $patch: delete
      apiVersion: v1
      kind: Any
      metadata: { name: any }
