# The buckets of a region differ only in their suffix.
apiVersion: v1
kind: ConfigMap
metadata:
  name: thanos
  namespace: monitoring
data:
  OBJSTORE_CONFIG: |
    type: S3
    config:
      bucket: ${FDB_BACKUP_BUCKET%-fdb-backup}-thanos
      endpoint: ${BUCKET_HOST}
      region: ${BUCKET_REGION}
