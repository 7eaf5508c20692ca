apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../../../common/cluster-autoscaler
  - namespace
  - network-policies.yaml
patches:
  - path: values.yaml
