# Three copies on at least five nodes, for regions without three zones.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - patch: |
      - op: replace
        path: /spec/databaseConfiguration/logs
        value: 3
    target:
      kind: FoundationDBCluster
