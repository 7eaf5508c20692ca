# Generated from environments/production.yaml by `flux inferadb init production`. Do not edit.

apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- cluster-settings.yaml
- flux-system/flux-instance.yaml
components:
- ../../components/cluster
patches:
- patch: |
    - op: add
      path: /spec/patches
      value:
      - patch: |
          - op: add
            path: /spec/template/spec/containers/0/args/-
            value: --endpoint=thanos-prod-nyc1.monitoring.svc.cluster.local:10901
          - op: add
            path: /spec/template/spec/containers/0/args/-
            value: --endpoint=thanos-prod-sfo1.monitoring.svc.cluster.local:10901
        target:
          kind: Deployment
          name: thanos-fleet
  target:
    kind: Kustomization
    name: operations
