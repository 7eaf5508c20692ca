apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base/configs
  - foundationdb-ca.yaml
  - issuer.yaml
  - secret-store
patches:
  - path: gateway.yaml
