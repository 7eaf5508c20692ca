apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: tempo
  namespace: monitoring
spec:
  values:
    serviceAccount:
      annotations:
        eks.amazonaws.com/role-arn: arn:aws:iam::${ACCOUNT_ID}:role/${ENVIRONMENT}-${REGION}-tempo
    podLabels:
      inferadb.com/iam-role: required
    tempo:
      storage:
        trace:
          backend: s3
          s3:
            bucket: ${FDB_BACKUP_BUCKET%-fdb-backup}-tempo
            endpoint: s3.${AWS_REGION}.amazonaws.com
            region: ${AWS_REGION}
