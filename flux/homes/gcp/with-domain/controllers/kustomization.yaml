apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - cert-manager
patches:
  - path: cert-manager.yaml
