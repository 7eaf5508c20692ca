apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: tempo
  namespace: monitoring
spec:
  values:
    tempo:
      storage:
        trace:
          backend: s3
          s3:
            bucket: ${FDB_BACKUP_BUCKET%-fdb-backup}-tempo
            endpoint: ${BUCKET_HOST}
            region: ${BUCKET_REGION}
