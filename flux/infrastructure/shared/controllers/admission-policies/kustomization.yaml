# The API server evaluates these policies itself, so they apply even when no pod runs.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - cilium-nodes.yaml
  - host-network.yaml
  - node-certificates.yaml
  - node-roles.yaml
  - token-secrets.yaml
