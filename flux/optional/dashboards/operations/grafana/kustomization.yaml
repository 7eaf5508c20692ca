apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - source.yaml
  - helmrelease.yaml
  - network-policies.yaml
configMapGenerator:
  - name: grafana-dashboards
    namespace: monitoring
    files:
      - fleet.json
      - flux.json
      - nodes.json
      - region.json
    options:
      disableNameSuffixHash: true
      annotations:
        kustomize.toolkit.fluxcd.io/substitute: disabled
