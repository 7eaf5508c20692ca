# Each cluster needs a check of its own, or one would hide the other's silence.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: heartbeat
  namespace: monitoring
spec:
  refreshInterval: 1h
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  target:
    template:
      data:
        url: '{{ .url | trimSuffix "/" }}/${CLUSTER_NAME}'
  data:
    - secretKey: url
      remoteRef:
        key: heartbeat
        property: url
