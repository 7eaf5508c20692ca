# A token that can only change domains.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: dns-token
  namespace: cert-manager
spec:
  refreshInterval: 1h
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  data:
    - secretKey: token
      remoteRef:
        key: dns
        property: token
