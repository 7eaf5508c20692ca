apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target:
      kind: Deployment
      name: thanos-(compactor|store)
    patch: |
      - op: add
        path: /spec/template/metadata/labels/inferadb.com~1iam-role
        value: required
