# Each ExternalSecret logs in as the account `vault` of its own namespace. Vault's policy only lets that account read the keys below
# `ENVIRONMENT/NAMESPACE`: docs/operate/vault.md
apiVersion: external-secrets.io/v1
kind: ClusterSecretStore
metadata:
  name: vault.inferadb.com # no environment or app can have this name
spec:
  conditions:
    - namespaces: [inferadb]
    - namespaceSelector:
        matchExpressions:
          - { key: inferadb.com/app, operator: Exists }
  provider:
    vault:
      server: ${VAULT_URL}
      path: ${QUOTE:="}${VAULT_MOUNT}${QUOTE:="}
      version: v2
      auth:
        kubernetes:
          mountPath: kubernetes-${CLUSTER_NAME}
          role: secrets
          serviceAccountRef:
            name: vault
            audiences: [vault]
