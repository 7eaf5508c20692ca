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
      # Kyverno copies the policy into a ValidatingAdmissionPolicy, which the API server evaluates even while Kyverno is down. So it
      # cannot use Kyverno's own CEL functions. Not for `Audit`: Kyverno writes no reports for a policy that has a copy.
      - op: add
        path: /spec/autogen/validatingAdmissionPolicy
        value:
          enabled: true
