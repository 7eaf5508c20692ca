apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - alerts.yaml
  - compactor.yaml
  - store.yaml
  - volume.yaml
patches:
  - target: { kind: Deployment, name: thanos-query }
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --endpoint=thanos-store.monitoring.svc.cluster.local:10901
