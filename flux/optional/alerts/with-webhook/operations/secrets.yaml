apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: webhook
  namespace: monitoring
spec:
  refreshInterval: 1h
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  data:
    - secretKey: url
      remoteRef:
        key: webhook
        property: url
