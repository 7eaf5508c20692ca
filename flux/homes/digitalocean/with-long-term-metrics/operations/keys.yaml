# Each key reaches one bucket. The clients of S3 read these names, also for Spaces.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: thanos-key
  namespace: monitoring
spec:
  refreshInterval: 5m
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  data:
    - secretKey: AWS_ACCESS_KEY_ID
      remoteRef:
        key: bucket-${REGION}-thanos
        property: id
    - secretKey: AWS_SECRET_ACCESS_KEY
      remoteRef:
        key: bucket-${REGION}-thanos
        property: secret
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: thanos-credentials
  namespace: monitoring
spec:
  refreshInterval: 5m
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  target:
    template:
      data:
        credentials: |
          [default]
          aws_access_key_id = {{ .id }}
          aws_secret_access_key = {{ .secret }}
  data:
    - secretKey: id
      remoteRef:
        key: bucket-${REGION}-thanos
        property: id
    - secretKey: secret
      remoteRef:
        key: bucket-${REGION}-thanos
        property: secret
