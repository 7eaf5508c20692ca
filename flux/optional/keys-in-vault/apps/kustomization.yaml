apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: ExternalSecret, name: engine-identity }
    patch: |
      - { op: replace, path: /spec/secretStoreRef/name, value: vault.inferadb.com }
      - { op: replace, path: /spec/data/0/remoteRef/key, value: "${ENVIRONMENT}/inferadb/engine" }
  - target: { kind: ExternalSecret, name: control-(identity|master-key) }
    patch: |
      - { op: replace, path: /spec/secretStoreRef/name, value: vault.inferadb.com }
      - { op: replace, path: /spec/data/0/remoteRef/key, value: "${ENVIRONMENT}/inferadb/control" }
  - target: { kind: ExternalSecret, name: control-email }
    patch: |
      - { op: replace, path: /spec/secretStoreRef/name, value: vault.inferadb.com }
      - { op: replace, path: /spec/data/0/remoteRef/key, value: "${ENVIRONMENT}/inferadb/control" }
      - { op: replace, path: /spec/data/1/remoteRef/key, value: "${ENVIRONMENT}/inferadb/control" }
      - { op: replace, path: /spec/data/2/remoteRef/key, value: "${ENVIRONMENT}/inferadb/control" }
