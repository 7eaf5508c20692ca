apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: backup-keys
  namespace: inferadb
spec:
  refreshInterval: 5m # the key is replaced when a region is added
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  data:
    - secretKey: credentials.json
      remoteRef:
        key: bucket-${REGION}-backup
        property: credentials
