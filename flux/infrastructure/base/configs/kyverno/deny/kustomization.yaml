# Refuses pods that violate a policy other than image-signatures.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target:
      kind: ValidatingPolicy
    patch: |
      - op: replace
        path: /spec/validationActions
        value: [Deny]
      - op: replace
        path: /spec/failurePolicy
        value: Fail
