apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - ../../../../common/cluster-autoscaler-alerts
  - cluster-autoscaler.yaml
components:
  - ../../../../common/opencost-default-prices
