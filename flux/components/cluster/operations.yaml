# Observability, and the credentials for alerts and Tailscale. Nothing depends on it.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: operations
  namespace: flux-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # pruning it would delete everything it applies
spec:
  path: ./flux/infrastructure/PROFILE/operations
  components: []
  dependsOn:
    - name: configs
  interval: 1h
  retryInterval: 5m
  timeout: 10m # that of its Helm releases
  prune: true
  wait: true
  sourceRef:
    kind: SYNC_KIND # replaced in kustomization.yaml
    name: flux-system
  postBuild:
    substituteFrom:
      - kind: ConfigMap
        name: cluster-settings
