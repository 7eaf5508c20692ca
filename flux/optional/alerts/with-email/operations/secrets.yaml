apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: email
  namespace: monitoring
spec:
  refreshInterval: 1h
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  data:
    - secretKey: password
      remoteRef:
        key: email
        property: password
