# The namespace of FoundationDB and of InferaDB's services.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - certificates-policy.yaml
  - database-admins.yaml
  - limit-range.yaml
  - namespace
