# Takes the registry and the tags from the cluster's settings. In staging, ../staging/image-updates overrides the tags.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - transformers.yaml
