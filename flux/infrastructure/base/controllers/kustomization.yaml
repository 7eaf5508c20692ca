apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - access
  - cert-manager
  - cilium
  - envoy-gateway
  - flux-operator
  - metrics-server
  - network-policies
  - priority-classes
