# What staging and production have in common.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
  - canaries
  - external-secrets.yaml
  - network-policies.yaml
patches:
  - path: email.yaml
