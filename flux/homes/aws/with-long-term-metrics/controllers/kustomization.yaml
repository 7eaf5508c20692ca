apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - thanos-bucket.yaml
patches:
  - path: thanos-role.yaml
  - path: thanos-sidecar.yaml
