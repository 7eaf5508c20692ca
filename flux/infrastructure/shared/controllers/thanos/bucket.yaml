apiVersion: v1
kind: ServiceAccount
metadata:
  name: thanos
  namespace: monitoring
  annotations:
    eks.amazonaws.com/role-arn: arn:aws:iam::${ACCOUNT_ID}:role/${ENVIRONMENT}-${REGION}-thanos
---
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
      endpoint: s3.${AWS_REGION}.amazonaws.com
      region: ${AWS_REGION}
      aws_sdk_auth: true
---
# STS and S3.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-buckets
  namespace: monitoring
spec:
  endpointSelector:
    matchExpressions:
      - { key: app.kubernetes.io/name, operator: In, values: [loki, prometheus, tempo, thanos-compactor, thanos-store] }
  egress:
    - toEntities: [world]
      toPorts:
        - ports:
            - { port: "443", protocol: TCP }
