apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  # The name of a load balancer can be longer than the 64 characters of a common name.
  - target:
      kind: Certificate
      name: public
    patch: |
      - op: remove
        path: /spec/commonName
