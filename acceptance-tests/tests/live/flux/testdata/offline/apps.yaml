apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../../components/stand-in
patches:
  # The database's client library and the region gate.
  - target: { kind: Deployment, name: inferadb-(engine|control) }
    patch: |
      - { op: remove, path: /spec/template/spec/initContainers }
