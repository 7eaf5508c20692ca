# Roles for people. A kubeconfig selects one with `--group`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - viewers.yaml
  - operators.yaml
  - break-glass.yaml
