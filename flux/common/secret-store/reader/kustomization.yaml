# The namespace of the store, and who reads it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace
  - rbac.yaml
