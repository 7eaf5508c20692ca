# Runs canary releases. Only staging and production include this directory.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace
  - network-policies.yaml
  - source.yaml
  - helmrelease.yaml
