# The home adds the credentials for the bucket.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - alerts.yaml
  - tempo
patches:
  - path: bucket.yaml
  - path: datasource.yaml
