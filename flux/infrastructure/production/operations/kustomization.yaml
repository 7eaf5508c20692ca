apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base/operations
  - ../../shared/operations
  - secrets.yaml
  - alerts.yaml
  - network-policies.yaml
patches:
  - path: thanos.yaml
