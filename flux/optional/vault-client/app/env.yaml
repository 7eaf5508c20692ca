apiVersion: v1
kind: ServiceAccount
metadata:
  name: vault
  namespace: ${APP}
automountServiceAccountToken: false
---
# While Vault is sealed or lacks the key, the Secret keeps its values.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: env-from-vault
  namespace: ${APP}
spec:
  refreshInterval: 5m
  secretStoreRef:
    kind: ClusterSecretStore
    name: vault.inferadb.com
  target:
    template:
      metadata:
        annotations:
          flagger.app/config-tracking: disabled # a revoked password cannot wait for a canary
  dataFrom:
    - extract:
        key: ${ENVIRONMENT}/${APP}/env
