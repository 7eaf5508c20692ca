apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: Certificate }
    patch: |
      - { op: add, path: /spec/renewBefore, value: 58m }
