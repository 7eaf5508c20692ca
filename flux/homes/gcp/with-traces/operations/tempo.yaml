apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: tempo
  namespace: monitoring
  annotations:
    waive.inferadb.com/chart-value: the chart copies `tempo.storage` into a ConfigMap, and has no defaults for `gcs`
spec:
  values:
    tempo:
      extraEnv:
        - name: GOOGLE_APPLICATION_CREDENTIALS
          value: /var/run/secrets/google/credentials.json
      storage:
        trace:
          backend: gcs
          s3: null
          gcs:
            bucket_name: ${FDB_BACKUP_BUCKET%-fdb-backup}-tempo
