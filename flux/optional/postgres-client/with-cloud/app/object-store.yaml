# The app's bucket. The home adds the credentials.
apiVersion: barmancloud.cnpg.io/v1
kind: ObjectStore
metadata:
  name: backups
  namespace: ${APP}
spec:
  retentionPolicy: ${APP_BACKUP_DAYS}d
  configuration:
    destinationPath: s3://${APP_BUCKET}
    data:
      compression: gzip
    wal:
      compression: gzip
      maxParallel: 4
  instanceSidecarConfiguration:
    resources:
      requests: { cpu: 10m, memory: 64Mi }
      limits: { memory: 1Gi }
