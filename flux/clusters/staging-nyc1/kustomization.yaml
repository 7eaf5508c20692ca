# Generated from environments/staging.yaml by `flux inferadb init staging`. Do not edit.

apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- apps.yaml
- cluster-settings.yaml
- configs.yaml
- controllers.yaml
- database.yaml
- flux-system/flux-instance.yaml
- operations.yaml
- sources.yaml
- state.yaml
