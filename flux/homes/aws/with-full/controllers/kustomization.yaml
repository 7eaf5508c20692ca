apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - ../../../../common/etcd-snapshots
  - role-token.yaml
patches:
  - path: etcd-snapshots.yaml
