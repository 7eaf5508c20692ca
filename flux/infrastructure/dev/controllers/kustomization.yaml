apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base/controllers
patches:
  - path: registry-access.yaml
    target:
      kind: CiliumNetworkPolicy
      name: flux
  - path: envoy-gateway.yaml
  - path: metrics-server.yaml
