apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - allowed-registries.yaml
  - required-labels.yaml
  - restricted-capabilities.yaml
components:
  - ../../defaults
