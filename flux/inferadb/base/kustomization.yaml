apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - engine
  - control
  - dashboard
  - health-check
  - fallback.yaml
  - ../../common/probe
components:
  - ../../common/foundationdb-storage
patches:
  - path: pod-defaults.yaml
    target:
      kind: Deployment
      name: inferadb-(engine|control|dashboard)
