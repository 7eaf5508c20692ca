# Refuses InferaDB's images without a valid signature. Before you add it to an environment, read docs/supply-chain.md.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target:
      kind: ImageValidatingPolicy
    patch: |
      - op: replace
        path: /spec/validationActions
        value: [Deny]
      - op: replace
        path: /spec/failurePolicy
        value: Fail
