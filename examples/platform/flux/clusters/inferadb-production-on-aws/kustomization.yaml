apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - apps.yaml
  - cluster-settings.yaml
  - configs.yaml
  - controllers.yaml
  - database.yaml
  - flux-policies.yaml
  - operations.yaml
  - release.yaml
  - sources.yaml
