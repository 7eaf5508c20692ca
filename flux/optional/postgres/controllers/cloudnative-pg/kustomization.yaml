# The operator for PostgreSQL, and its plugin for backups in a bucket.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace
  - network-policies.yaml
  - source.yaml
  - helmrelease.yaml
  - plugin-source.yaml
  - plugin-helmrelease.yaml
