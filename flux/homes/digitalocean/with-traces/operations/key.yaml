# The key of the bucket, as a file. The S3 client reads that file for each request, so a renewed key needs no restart (minio-go,
# pkg/credentials/file_aws_credentials.go).
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: tempo-credentials
  namespace: monitoring
spec:
  refreshInterval: 5m
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  target:
    template:
      mergePolicy: Merge # `secrets rotate` compares `id` and `secret` with the store
      data:
        credentials: |
          [default]
          aws_access_key_id = {{ .id }}
          aws_secret_access_key = {{ .secret }}
  data:
    - secretKey: id
      remoteRef:
        key: bucket-${REGION}-tempo
        property: id
    - secretKey: secret
      remoteRef:
        key: bucket-${REGION}-tempo
        property: secret
