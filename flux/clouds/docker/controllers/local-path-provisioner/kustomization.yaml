# Creates a directory on a node for each PersistentVolumeClaim.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace
  - source.yaml
  - helmrelease.yaml
  - storage-class.yaml
