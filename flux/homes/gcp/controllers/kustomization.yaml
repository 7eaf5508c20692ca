# Lets external-secrets read Secret Manager.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - external-secrets
  - network-policies.yaml
patches:
  - path: identity.yaml
