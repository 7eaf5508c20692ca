apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: ClusterSecretStore, name: vault.inferadb.com }
    patch: |
      - op: add
        path: /spec/provider/vault/caBundle
        value: ${VAULT_CA}
