# Without permissions. The policy `restricted-capabilities` exempts its pods.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: dr-agent
  namespace: fdb-dr
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: fdb-dr
  namespace: fdb-dr
spec:
  commonName: fdb-dr
  usages: [digital signature, key encipherment, client auth]
  secretName: fdb-dr-tls
  issuerRef:
    kind: ClusterIssuer
    name: foundationdb
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: tailscale
  namespace: fdb-dr
spec:
  refreshInterval: 1h
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  data:
    - secretKey: client_secret
      remoteRef:
        key: fdb-dr
        property: tailscale_client_secret
