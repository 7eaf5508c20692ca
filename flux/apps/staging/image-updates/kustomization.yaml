apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - repositories.yaml
  - main.yaml
  - releases.yaml
labels:
  # In any other cluster, such as that of a drill, the automations select no policy and have nothing to push.
  - pairs:
      inferadb.com/pushed-by: staging-nyc1
