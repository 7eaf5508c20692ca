# Observability, and the credentials for alerts and Tailscale. Nothing depends on it.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: operations
  namespace: flux-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # pruning it would delete everything it applies
spec:
  path: ./flux/infrastructure/production/operations
  components:
    - ../../../optional/monitoring/operations
    - ../../../optional/canaries/operations
    - ../../../optional/tailscale/operations
    - ../../../optional/foundationdb/operations
    - ../../../optional/inferadb/operations
    - ../../../optional/alerts/operations
    - ../../../optional/probes/operations
    - ../../../optional/monitoring/with-cloud/operations
    - ../../../optional/monitoring/with-full/operations
    - ../../../optional/foundationdb/with-full/operations
    - ../../../optional/inferadb/with-full/operations
    - ../../../optional/alerts/with-webhook/operations
    - ../../../clouds/aws/with-monitoring/operations
    - ../../../homes/aws/with-full/with-monitoring/operations
  sourceRef: { kind: GitRepository, name: release }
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
