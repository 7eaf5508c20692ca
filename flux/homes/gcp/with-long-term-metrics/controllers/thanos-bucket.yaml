# The buckets of a region differ only in their suffix.
apiVersion: v1
kind: ConfigMap
metadata:
  name: thanos
  namespace: monitoring
data:
  GOOGLE_APPLICATION_CREDENTIALS: /var/run/secrets/google/credentials.json
  OBJSTORE_CONFIG: |
    type: GCS
    config:
      bucket: ${FDB_BACKUP_BUCKET%-fdb-backup}-thanos
