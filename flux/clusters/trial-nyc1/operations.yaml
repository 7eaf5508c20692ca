# Generated from environments/trial.yaml by `flux inferadb init trial`. Do not edit.

# Observability, and the credentials for alerts and Tailscale. Nothing depends on it.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: operations
  namespace: flux-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # pruning it would delete everything it applies
spec:
  path: ./flux/infrastructure/trial/operations
  components:
    - ../../../optional/monitoring/operations
    - ../../../optional/foundationdb/operations
    - ../../../optional/inferadb/operations
    - ../../../optional/monitoring/with-cloud/operations
    - ../../../clouds/aws/with-monitoring/operations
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
