# What a standby holds for a failover: docs/runbooks/standby-not-ready.md
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - alerts.yaml
  - images.yaml
