# The credentials of IMAGE_REPOSITORY. Flux lists tags with them, and each app gets a copy.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - flux-system
