# The operator that copies the files of each app's claims to the app's bucket: docs/runbooks/volumes.md
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace
  - source.yaml
  - helmrelease.yaml
