# For an app with `postgres: true`. Its manifests have the Cluster.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - network-policies.yaml
