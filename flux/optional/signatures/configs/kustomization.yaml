# The setting SIGNATURE_ACTION enforces it.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - policies
