# Generated from environments/dev.yaml by `flux inferadb init dev`. Do not edit.

apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- role.yaml
patches:
- path: image-tags.yaml
