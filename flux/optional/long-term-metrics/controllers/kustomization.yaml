# Uploads Prometheus' blocks to a bucket. The home adds the ConfigMap `thanos`, and the volume `bucket`.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - service-account.yaml
patches:
  - path: sidecar.yaml
