apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - network-policies.yaml
  - object-store.yaml
  - service-account.yaml
