# Each key reaches one bucket. The clients of S3 read these names, also for Spaces.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: tempo-key
  namespace: monitoring
spec:
  refreshInterval: 5m
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  data:
    - secretKey: AWS_ACCESS_KEY_ID
      remoteRef:
        key: bucket-${REGION}-tempo
        property: id
    - secretKey: AWS_SECRET_ACCESS_KEY
      remoteRef:
        key: bucket-${REGION}-tempo
        property: secret
