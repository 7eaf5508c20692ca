# Connects the stack to the buckets and roles of the module observability-storage.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../../base/observability
patches:
  - path: loki.yaml
  - path: tempo.yaml
  - target:
      kind: Deployment
      name: thanos-(compactor|store)
    patch: |
      - op: add
        path: /spec/template/metadata/labels/inferadb.com~1iam-role
        value: required
