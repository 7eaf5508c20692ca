# Approves the serving certificates that kubelets request. Kubernetes does not do this itself.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace
  - rbac.yaml
  - deployment.yaml
