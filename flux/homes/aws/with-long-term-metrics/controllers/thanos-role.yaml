apiVersion: v1
kind: ServiceAccount
metadata:
  name: thanos
  namespace: monitoring
  annotations:
    eks.amazonaws.com/role-arn: arn:aws:iam::${ACCOUNT_ID}:role/${ENVIRONMENT}-${REGION}-thanos
