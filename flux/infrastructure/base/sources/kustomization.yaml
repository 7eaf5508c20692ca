apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - cert-manager.yaml
  - cilium.yaml
  - envoy-gateway.yaml
  - external-secrets.yaml
  - fdb-operator.yaml
  - flux-operator.yaml
  - kube-prometheus-stack.yaml
  - metrics-server.yaml
  - kyverno.yaml
