# The credentials of IMAGE_REPOSITORY, in each namespace that reads it.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - flux-system # lists tags
  - inferadb # pulls images
  - kyverno # reads signatures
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
