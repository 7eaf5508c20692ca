# Prometheus, its operator and kube-state-metrics.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace
  - network-policies.yaml
  - helmrelease.yaml
