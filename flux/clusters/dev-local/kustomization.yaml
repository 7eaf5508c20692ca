# Generated from environments/dev.yaml by `flux inferadb init dev`. Do not edit.

apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- cluster-settings.yaml
- flux-system/flux-instance.yaml
- database.yaml
- apps.yaml
components:
- ../../components/cluster
patches:
- patch: |
    - op: add
      path: /spec/components/0
      value: ../../../optional/monitoring/sources
    - op: add
      path: /spec/components/1
      value: ../../../optional/policies/sources
    - op: add
      path: /spec/components/2
      value: ../../../optional/foundationdb/sources
    - op: add
      path: /spec/components/3
      value: ../../../optional/secret-store/sources
  target:
    kind: Kustomization
    name: sources
- patch: |
    - op: add
      path: /spec/components/0
      value: ../../../optional/monitoring/controllers
    - op: add
      path: /spec/components/1
      value: ../../../optional/policies/controllers
    - op: add
      path: /spec/components/2
      value: ../../../optional/rate-limits/controllers
    - op: add
      path: /spec/components/3
      value: ../../../optional/foundationdb/controllers
    - op: add
      path: /spec/components/4
      value: ../../../optional/monitoring/with-dev/controllers
    - op: add
      path: /spec/components/5
      value: ../../../optional/rate-limits/with-dev/controllers
    - op: add
      path: /spec/components/6
      value: ../../../optional/foundationdb/with-dev/controllers
    - op: add
      path: /spec/components/7
      value: ../../../optional/secret-store/with-dev/controllers
  target:
    kind: Kustomization
    name: controllers
- patch: |
    - op: add
      path: /spec/components/0
      value: ../../../optional/monitoring/configs
    - op: add
      path: /spec/components/1
      value: ../../../optional/policies/configs
    - op: add
      path: /spec/components/2
      value: ../../../optional/rate-limits/configs
    - op: add
      path: /spec/components/3
      value: ../../../optional/foundationdb/configs
    - op: add
      path: /spec/components/4
      value: ../../../optional/inferadb/configs
    - op: add
      path: /spec/components/5
      value: ../../../optional/signatures/configs
    - op: add
      path: /spec/components/6
      value: ../../../optional/policies/with-monitoring/configs
    - op: add
      path: /spec/components/7
      value: ../../../optional/foundationdb/with-dev/configs
    - op: add
      path: /spec/components/8
      value: ../../../optional/secret-store/with-dev/configs
    - op: add
      path: /spec/components/9
      value: ../../../optional/signatures/with-inferadb/configs
  target:
    kind: Kustomization
    name: configs
- patch: |
    - op: add
      path: /spec/components/0
      value: ../../../optional/monitoring/operations
    - op: add
      path: /spec/components/1
      value: ../../../optional/foundationdb/operations
    - op: add
      path: /spec/components/2
      value: ../../../optional/inferadb/operations
  target:
    kind: Kustomization
    name: operations
