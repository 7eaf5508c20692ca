apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - key.yaml
  - rbac.yaml
  - store.yaml
patches:
  - path: object-store.yaml
