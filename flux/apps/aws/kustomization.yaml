# What staging and production have in common.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
  - canaries
  - keys
  - email-secret.yaml
  - network-policies.yaml
patches:
  - path: email.yaml
