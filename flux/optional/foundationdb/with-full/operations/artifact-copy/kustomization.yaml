# Keeps Flux' artifact in a ConfigMap. A new pod of source-controller starts from it, so Flux works without the Git host
# (docs/architecture-decisions/database.md).
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - deployment.yaml
  - network-policies.yaml
  - rbac.yaml
configMapGenerator:
  - name: copy-artifact
    namespace: flux-system
    files:
      - copy-artifact.sh
    options:
      annotations:
        kustomize.toolkit.fluxcd.io/substitute: disabled
