apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base/operations
  - ../../shared/operations
  - secrets.yaml
  - alerts.yaml
  - network-policies.yaml
patches:
  - path: thanos.yaml
  # The Services of ../configs/regions.yaml. Thanos drops the second copy of this region's series.
  - target:
      kind: Deployment
      name: thanos-fleet
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --endpoint=thanos-prod-nyc1.monitoring.svc.cluster.local:10901
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --endpoint=thanos-prod-sfo1.monitoring.svc.cluster.local:10901
