# Gives FoundationDB's operator the environment's CA and access to the backup bucket. A component, because it patches the base.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - ../../../components/fdb-backup-credentials/script
  - ca
  - network-policies.yaml
patches:
  - path: backup-credentials.yaml
    target:
      kind: HelmRelease
      name: fdb-operator
