# It can only read the other buckets.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: bucket-key
spec:
  refreshInterval: 5m
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  data:
    - secretKey: AWS_ACCESS_KEY_ID
      remoteRef:
        key: bucket-${REGION}-copies
        property: id
    - secretKey: AWS_SECRET_ACCESS_KEY
      remoteRef:
        key: bucket-${REGION}-copies
        property: secret
