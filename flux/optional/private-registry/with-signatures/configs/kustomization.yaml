# Kyverno reads the signatures.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - kyverno
patches:
  - target:
      kind: ClusterSecretStore
    patch: |
      - op: add
        path: /spec/conditions/0/namespaces/-
        value: kyverno
  # This kind of policy ignores the pull secrets of pods.
  - target:
      kind: ImageValidatingPolicy
    patch: |
      - op: add
        path: /spec/credentials
        value:
          secrets: [registry]
