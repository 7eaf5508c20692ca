apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base/configs
  - issuer.yaml
  - secret-store
patches:
  - path: gateway.yaml
