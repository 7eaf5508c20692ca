apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - epoch-route.yaml
  - master-key-fingerprint.yaml
patches:
  - target: { kind: CronJob, name: fdb-backup-check }
    patch: |
      - op: add
        path: /spec/jobTemplate/spec/template/spec/containers/0/env/-
        value: { name: NEEDS_MASTER_KEY, value: "true" }
