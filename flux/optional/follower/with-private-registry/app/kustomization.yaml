apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: ResourceSetInputProvider }
    patch: |
      - op: add
        path: /spec/secretRef
        value:
          name: registry
