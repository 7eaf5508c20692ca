# The namespace of FoundationDB and of InferaDB's services.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - limit-range.yaml
  - namespace
