# For ../configs/regions.yaml.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: cluster-secrets
  namespace: flux-system
spec:
  refreshInterval: 1h
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  target:
    template:
      metadata:
        labels:
          reconcile.fluxcd.io/watch: Enabled # Flux applies `configs` again when the key arrives
  data:
    - secretKey: TAILNET_DNS_NAME
      remoteRef:
        key: tailnet
        property: dns_name
