# Generated from environments/production.yaml by `flux inferadb init production`. Do not edit.

apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- role.yaml
patches:
- path: image-tags.yaml
