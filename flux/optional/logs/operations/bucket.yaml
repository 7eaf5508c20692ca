apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: loki
  namespace: monitoring
spec:
  values:
    loki:
      storage:
        type: s3
        bucketNames:
          chunks: ${FDB_BACKUP_BUCKET%-fdb-backup}-loki
        s3:
          region: ${BUCKET_REGION}
      compactor:
        delete_request_store: s3
      schemaConfig:
        configs:
          - from: "2026-01-01"
            store: tsdb
            object_store: s3
            schema: v13
            index: { prefix: index_, period: 24h }
