apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - engine
  - control
  - dashboard
  - health-check
  - fallback.yaml
  - ../../components/probe
components:
  - ../../components/foundationdb-storage
patches:
  - path: pod-defaults.yaml
    target:
      kind: Deployment
      name: inferadb-(engine|control|dashboard)
