# Helm charts.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: sources
  namespace: flux-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # pruning it would delete everything it applies
spec:
  path: ./flux/infrastructure/base/sources
  components:
    - ../../../optional/monitoring/sources
    - ../../../optional/secret-store/sources
  sourceRef: { kind: GitRepository, name: release }
  interval: 1h
  retryInterval: 1m
  timeout: 5m
  prune: true
  wait: false # each release waits for its own chart. Here, one registry that is down would block every commit
