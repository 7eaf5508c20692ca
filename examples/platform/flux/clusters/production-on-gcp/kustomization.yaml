apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - app-hello.yaml
  - cluster-settings.yaml
  - configs.yaml
  - controllers.yaml
  - flux-policies.yaml
  - operations.yaml
  - release.yaml
  - sources.yaml
