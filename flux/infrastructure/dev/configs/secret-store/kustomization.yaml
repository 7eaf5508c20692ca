# Dev's secret store: a namespace of the cluster itself.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace
  - rbac.yaml
  - store.yaml
