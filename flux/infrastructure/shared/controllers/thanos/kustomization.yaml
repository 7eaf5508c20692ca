# Uploads Prometheus' blocks to the bucket of the module observability-storage.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - bucket.yaml
patches:
  - path: sidecar.yaml
