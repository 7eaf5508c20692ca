# Generated from environments/staging.yaml by `flux inferadb init staging`. Do not edit.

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
      value: ../../../homes/aws/controllers
    - op: add
      path: /spec/components/1
      value: ../../../optional/monitoring/controllers
    - op: add
      path: /spec/components/2
      value: ../../../optional/dashboards/controllers
    - op: add
      path: /spec/components/3
      value: ../../../optional/logs/controllers
    - op: add
      path: /spec/components/4
      value: ../../../optional/long-term-metrics/controllers
    - op: add
      path: /spec/components/5
      value: ../../../optional/canaries/controllers
    - op: add
      path: /spec/components/6
      value: ../../../optional/policies/controllers
    - op: add
      path: /spec/components/7
      value: ../../../optional/scans/controllers
    - op: add
      path: /spec/components/8
      value: ../../../optional/rate-limits/controllers
    - op: add
      path: /spec/components/9
      value: ../../../optional/tailscale/controllers
    - op: add
      path: /spec/components/10
      value: ../../../optional/foundationdb/controllers
    - op: add
      path: /spec/components/11
      value: ../../../optional/telemetry-buckets/controllers
    - op: add
      path: /spec/components/12
      value: ../../../optional/monitoring/with-staging/controllers
    - op: add
      path: /spec/components/13
      value: ../../../optional/monitoring/with-full/controllers
    - op: add
      path: /spec/components/14
      value: ../../../optional/policies/with-full/controllers
    - op: add
      path: /spec/components/15
      value: ../../../optional/foundationdb/with-staging/controllers
    - op: add
      path: /spec/components/16
      value: ../../../optional/foundationdb/with-cloud/controllers
    - op: add
      path: /spec/components/17
      value: ../../../optional/inferadb/with-staging/controllers
    - op: add
      path: /spec/components/18
      value: ../../../homes/aws/with-long-term-metrics/controllers
    - op: add
      path: /spec/components/19
      value: ../../../homes/aws/with-full/controllers
    - op: add
      path: /spec/components/20
      value: ../../../homes/aws/with-domain/controllers
  target:
    kind: Kustomization
    name: controllers
- patch: |
    - op: add
      path: /spec/components/0
      value: ../../../homes/aws/configs
    - op: add
      path: /spec/components/1
      value: ../../../optional/monitoring/configs
    - op: add
      path: /spec/components/2
      value: ../../../optional/logs/configs
    - op: add
      path: /spec/components/3
      value: ../../../optional/traces/configs
    - op: add
      path: /spec/components/4
      value: ../../../optional/policies/configs
    - op: add
      path: /spec/components/5
      value: ../../../optional/scans/configs
    - op: add
      path: /spec/components/6
      value: ../../../optional/rate-limits/configs
    - op: add
      path: /spec/components/7
      value: ../../../optional/tailscale/configs
    - op: add
      path: /spec/components/8
      value: ../../../optional/foundationdb/configs
    - op: add
      path: /spec/components/9
      value: ../../../optional/inferadb/configs
    - op: add
      path: /spec/components/10
      value: ../../../optional/letsencrypt-staging/configs
    - op: add
      path: /spec/components/11
      value: ../../../optional/signatures/configs
    - op: add
      path: /spec/components/12
      value: ../../../optional/policies/with-monitoring/configs
    - op: add
      path: /spec/components/13
      value: ../../../optional/policies/with-full/configs
    - op: add
      path: /spec/components/14
      value: ../../../optional/foundationdb/with-cloud/configs
    - op: add
      path: /spec/components/15
      value: ../../../optional/signatures/with-inferadb/configs
    - op: add
      path: /spec/components/16
      value: ../../../homes/aws/with-full/configs
    - op: add
      path: /spec/components/17
      value: ../../../homes/aws/with-domain/configs
  target:
    kind: Kustomization
    name: configs
- patch: |
    - op: add
      path: /spec/components/0
      value: ../../../optional/monitoring/operations
    - op: add
      path: /spec/components/1
      value: ../../../optional/dashboards/operations
    - op: add
      path: /spec/components/2
      value: ../../../optional/logs/operations
    - op: add
      path: /spec/components/3
      value: ../../../optional/traces/operations
    - op: add
      path: /spec/components/4
      value: ../../../optional/long-term-metrics/operations
    - op: add
      path: /spec/components/5
      value: ../../../optional/network-flows/operations
    - op: add
      path: /spec/components/6
      value: ../../../optional/costs/operations
    - op: add
      path: /spec/components/7
      value: ../../../optional/canaries/operations
    - op: add
      path: /spec/components/8
      value: ../../../optional/tailscale/operations
    - op: add
      path: /spec/components/9
      value: ../../../optional/foundationdb/operations
    - op: add
      path: /spec/components/10
      value: ../../../optional/inferadb/operations
    - op: add
      path: /spec/components/11
      value: ../../../optional/probes/operations
    - op: add
      path: /spec/components/12
      value: ../../../optional/monitoring/with-cloud/operations
    - op: add
      path: /spec/components/13
      value: ../../../optional/monitoring/with-full/operations
    - op: add
      path: /spec/components/14
      value: ../../../optional/costs/with-dashboards/operations
    - op: add
      path: /spec/components/15
      value: ../../../optional/foundationdb/with-dashboards/operations
    - op: add
      path: /spec/components/16
      value: ../../../optional/foundationdb/with-full/operations
    - op: add
      path: /spec/components/17
      value: ../../../optional/inferadb/with-dashboards/operations
    - op: add
      path: /spec/components/18
      value: ../../../optional/inferadb/with-staging/operations
    - op: add
      path: /spec/components/19
      value: ../../../optional/inferadb/with-full/operations
    - op: add
      path: /spec/components/20
      value: ../../../optional/subnet-routers/with-monitoring/operations
    - op: add
      path: /spec/components/21
      value: ../../../homes/aws/with-logs/operations
    - op: add
      path: /spec/components/22
      value: ../../../homes/aws/with-traces/operations
    - op: add
      path: /spec/components/23
      value: ../../../homes/aws/with-long-term-metrics/operations
    - op: add
      path: /spec/components/24
      value: ../../../clouds/aws/with-monitoring/operations
    - op: add
      path: /spec/components/25
      value: ../../../homes/aws/with-full/with-monitoring/operations
  target:
    kind: Kustomization
    name: operations
- patch: |
    - op: add
      path: /spec/components/0
      value: ../../optional/tailscale/with-foundationdb/database
    - op: add
      path: /spec/components/1
      value: ../../optional/inferadb/with-full/database
    - op: add
      path: /spec/components/-
      value: ../../homes/aws/with-full/database
  target:
    kind: Kustomization
    name: database
