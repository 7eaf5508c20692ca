apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
configMapGenerator:
  - name: grafana-dashboards
    namespace: monitoring
    behavior: merge
    files:
      - foundationdb.json
    options:
      disableNameSuffixHash: true
