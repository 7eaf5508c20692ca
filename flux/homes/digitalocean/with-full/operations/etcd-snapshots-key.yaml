apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: bucket-key
  namespace: etcd-snapshots
spec:
  refreshInterval: 5m
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  data:
    - secretKey: AWS_ACCESS_KEY_ID
      remoteRef:
        key: bucket-${REGION}-etcd
        property: id
    - secretKey: AWS_SECRET_ACCESS_KEY
      remoteRef:
        key: bucket-${REGION}-etcd
        property: secret
