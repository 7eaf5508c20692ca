apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - network-policies.yaml
  - pod.yaml
  - restic.yaml
  - schedule.yaml
