apiVersion: v1
kind: ServiceAccount
metadata:
  name: fdb-backup
  namespace: inferadb
  annotations:
    eks.amazonaws.com/role-arn: arn:aws:iam::${ACCOUNT_ID}:role/${ENVIRONMENT}-${REGION}-fdb-backup
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: fdb-expiry
  namespace: inferadb
  annotations:
    eks.amazonaws.com/role-arn: arn:aws:iam::${ACCOUNT_ID}:role/${ENVIRONMENT}-${REGION}-fdb-expiry
