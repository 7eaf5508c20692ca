# Runs after `images` of an overlay. Renovate would skip those if they had a variable in `newName`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - transformers.yaml
