# What `flux inferadb secrets set` has stored. Until then, the Secret does not exist.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: env
  namespace: ${APP}
spec:
  refreshInterval: 1h
  secretStoreRef:
    kind: ClusterSecretStore
    name: apps-${APP}
  target:
    deletionPolicy: Delete
    template:
      metadata:
        annotations:
          flagger.app/config-tracking: disabled # a revoked password cannot wait for a canary
  dataFrom:
    - extract:
        key: apps_${APP}_env
