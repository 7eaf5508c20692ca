# The rules about the base. Each other component has its own.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - credentials.yaml
  - monitoring.yaml
  - nodes.yaml
  - workloads.yaml
