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
