apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - ../../../../common/etcd-snapshots
  - identity
patches:
  - path: etcd-snapshots.yaml
