# Generated from environments/production.yaml by `flux inferadb init production`. Do not edit.

# The role and the image tags, which deploy at the merge.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: cluster-state
  namespace: flux-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # the root needs its ConfigMap
spec:
  path: ./flux/clusters/prod-nyc1/state
  sourceRef: { kind: GitRepository, name: flux-system }
  interval: 10m
  retryInterval: 1m
  timeout: 1m
  prune: true
