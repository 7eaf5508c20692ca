# Spaces has no locks, and a key that can write to a bucket can delete each version in it. So this job copies all backups of a region
# to a bucket for which no other pod has a key: docs/operate/backups.md#who-can-destroy-a-backup
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: backup-copies
resources:
  - ../../../../../namespaces/restricted
  - cronjob.yaml
  - key.yaml
  - network-policies.yaml
