apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - key.yaml
patches:
  - path: object-store.yaml
