apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../../common/stand-in
patches:
  # The database's client library and the region gate.
  - target: { kind: Deployment, name: inferadb-(engine|control) }
    patch: |
      - { op: remove, path: /spec/template/spec/initContainers }
  # The stand-in has a thread for each watch, and 4,096 of them need about as much as the engine's limit.
  - target: { kind: Deployment, name: inferadb-engine }
    patch: |
      - { op: replace, path: /spec/template/spec/containers/0/resources/limits/memory, value: 2Gi }
