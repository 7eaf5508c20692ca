# Adds nodes to worker pools with `autoscaling` when pods are pending, and removes idle ones.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - source.yaml
  - helmrelease.yaml
