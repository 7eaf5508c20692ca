# `bootstrap` writes the secrets of the receivers into the store.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: ClusterSecretStore }
    patch: |
      - op: replace
        path: /spec/conditions/0/namespaces
        value: [flux-system, inferadb, monitoring]
