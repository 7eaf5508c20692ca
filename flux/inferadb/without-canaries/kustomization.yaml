# The services with the Services and routes that Flagger would write.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
  - services.yaml
  - routes.yaml
