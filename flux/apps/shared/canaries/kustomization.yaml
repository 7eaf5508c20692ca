apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - engine.yaml
  - control.yaml
  - dashboard.yaml
  - metric-templates.yaml
patches:
  - path: defaults.yaml
    target:
      kind: Canary
