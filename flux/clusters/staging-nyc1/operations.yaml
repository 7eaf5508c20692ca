# Generated from environments/staging.yaml by `flux inferadb init staging`. Do not edit.

# Observability, and the credentials for alerts and Tailscale. Nothing depends on it.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: operations
  namespace: flux-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # pruning it would delete everything it applies
spec:
  path: ./flux/infrastructure/staging/operations
  components:
    - ../../../optional/monitoring/operations
    - ../../../optional/dashboards/operations
    - ../../../optional/logs/operations
    - ../../../optional/traces/operations
    - ../../../optional/long-term-metrics/operations
    - ../../../optional/network-flows/operations
    - ../../../optional/costs/operations
    - ../../../optional/canaries/operations
    - ../../../optional/tailscale/operations
    - ../../../optional/foundationdb/operations
    - ../../../optional/inferadb/operations
    - ../../../optional/probes/operations
    - ../../../optional/monitoring/with-cloud/operations
    - ../../../optional/monitoring/with-full/operations
    - ../../../optional/costs/with-dashboards/operations
    - ../../../optional/foundationdb/with-dashboards/operations
    - ../../../optional/foundationdb/with-full/operations
    - ../../../optional/inferadb/with-dashboards/operations
    - ../../../optional/inferadb/with-staging/operations
    - ../../../optional/inferadb/with-full/operations
    - ../../../optional/subnet-routers/with-monitoring/operations
    - ../../../homes/aws/with-logs/operations
    - ../../../homes/aws/with-traces/operations
    - ../../../homes/aws/with-long-term-metrics/operations
    - ../../../clouds/aws/with-monitoring/operations
    - ../../../homes/aws/with-full/with-monitoring/operations
  sourceRef: { kind: GitRepository, name: flux-system }
  dependsOn:
    - name: configs
  interval: 1h
  retryInterval: 1m
  timeout: 10m # that of its Helm releases
  prune: true
  wait: true
  postBuild:
    substituteFrom:
      - kind: ConfigMap
        name: cluster-settings
      - kind: ConfigMap
        name: cluster-state
