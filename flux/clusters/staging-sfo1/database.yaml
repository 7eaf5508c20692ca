# FoundationDB, with its backups and replication.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: database
  namespace: flux-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # pruning it would delete everything it applies
spec:
  path: ./flux/database/ENVIRONMENT
  components:
    - ../roles/DATABASE_ROLE
  dependsOn:
    - name: configs
  interval: 1h
  retryInterval: 1m
  timeout: 20m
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
