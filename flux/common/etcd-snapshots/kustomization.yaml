# Takes a snapshot of etcd every hour and stores it in a bucket: docs/guides/etcd-snapshots.md
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace
  - definition.yaml
  - network-policies.yaml
  - service-account.yaml
  - cronjob.yaml
