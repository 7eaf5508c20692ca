apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: ExternalSecret, name: master-key-fingerprint }
    patch: |
      - { op: replace, path: /spec/secretStoreRef/name, value: vault.inferadb.com }
      - { op: replace, path: /spec/data/0/remoteRef/key, value: "${ENVIRONMENT}/inferadb/control" }
