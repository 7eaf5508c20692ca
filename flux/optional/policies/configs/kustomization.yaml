# The policies only report violations. ../with-full enforces them: docs/reference/supply-chain.md
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - policies
