apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - keys.yaml
patches:
  - target:
      kind: Deployment
      name: thanos-(compactor|store)
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/envFrom/-
        value:
          secretRef: { name: thanos-key }
