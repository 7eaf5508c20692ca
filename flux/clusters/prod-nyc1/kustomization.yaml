# Generated from environments/production.yaml by `flux inferadb init production`. Do not edit.

apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- cluster-settings.yaml
- configs.yaml
- controllers.yaml
- flux-system/flux-instance.yaml
- operations.yaml
- sources.yaml
components:
- role
