# Lets external-secrets read AWS Secrets Manager.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - network-policies.yaml
patches:
  - path: role.yaml
