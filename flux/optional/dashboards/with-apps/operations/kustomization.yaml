apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - rbac.yaml
patches:
  - path: sidecar.yaml
configMapGenerator:
  - name: grafana-dashboards
    namespace: monitoring
    behavior: merge
    files:
      - apps.json
    options:
      disableNameSuffixHash: true
