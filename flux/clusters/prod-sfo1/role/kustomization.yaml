# Generated from environments/production.yaml by `flux inferadb init production`. Do not edit.

# The role, from environments/production.roles.yaml.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
- standby
patches:
- path: settings.yaml
