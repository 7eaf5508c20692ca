# Generated from environments/staging.yaml by `flux inferadb init staging`. Do not edit.

# The role, from environments/staging.roles.yaml.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
- standby
patches:
- path: settings.yaml
