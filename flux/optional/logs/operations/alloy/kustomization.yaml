apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace
  - source.yaml
  - helmrelease.yaml
  - network-policies.yaml
  - pod-monitor.yaml
configMapGenerator:
  - name: alloy
    namespace: alloy
    files:
      - config.alloy
    options:
      disableNameSuffixHash: true
      annotations:
        kustomize.toolkit.fluxcd.io/substitute: disabled
