# It only reaches the app's bucket.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: backups
  namespace: ${APP}
spec:
  refreshInterval: 5m
  secretStoreRef:
    kind: ClusterSecretStore
    name: buckets-${APP}
  data:
    - secretKey: id
      remoteRef:
        key: bucket-${REGION}-pg-${APP}
        property: id
    - secretKey: secret
      remoteRef:
        key: bucket-${REGION}-pg-${APP}
        property: secret
