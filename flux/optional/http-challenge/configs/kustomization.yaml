# For hosts outside of the environment's `domain`.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - issuer.yaml
  - security-policy.yaml
  - network-policies.yaml
