# The other profiles list it themselves, because their homes patch it.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - ../../../../infrastructure/base/controllers/external-secrets
