apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - ../../secret-store
patches:
  - target:
      kind: ClusterSecretStore
    patch: |
      - op: replace
        path: /spec/conditions/0/namespaces
        value: [backup-copies, cert-manager, etcd-snapshots, fdb-dr, flux-system, inferadb, monitoring, tailscale]
