# It only reaches the app's bucket.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: volume-backups-key
  namespace: ${APP}
spec:
  refreshInterval: 5m
  secretStoreRef:
    kind: ClusterSecretStore
    name: buckets-${APP}
  data:
    - secretKey: id
      remoteRef:
        key: bucket-${REGION}-pv-${APP}
        property: id
    - secretKey: secret
      remoteRef:
        key: bucket-${REGION}-pv-${APP}
        property: secret
