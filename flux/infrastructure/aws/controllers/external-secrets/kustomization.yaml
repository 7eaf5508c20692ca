# Lets external-secrets read AWS Secrets Manager. ../kustomization.yaml applies role.yaml.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - network-policies.yaml
