# DR agents use one certificate for the databases of two regions, so all regions of an environment need the same CA.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: foundationdb-ca
  namespace: cert-manager
spec:
  refreshInterval: 1h
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  data:
    - secretKey: tls.crt
      remoteRef:
        key: foundationdb-ca
        property: certificate
    - secretKey: tls.key
      remoteRef:
        key: foundationdb-ca
        property: key
