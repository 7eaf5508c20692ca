apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - alerts.yaml
  - network-policies.yaml
  - secrets.yaml
patches:
  - path: thanos.yaml
