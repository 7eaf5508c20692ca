# InferaDB's services.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: apps
  namespace: flux-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # pruning it would delete everything it applies
spec:
  path: ./flux/apps/ENVIRONMENT
  components:
    - ../roles/DATABASE_ROLE
  dependsOn:
    - name: database
  interval: 1h
  retryInterval: 1m
  timeout: 10m
  prune: true
  wait: true
  sourceRef:
    kind: SYNC_KIND # replaced in kustomization.yaml
    name: flux-system
  decryption:
    provider: sops
    secretRef:
      name: sops-age
  postBuild:
    substituteFrom:
      - kind: ConfigMap
        name: cluster-settings
