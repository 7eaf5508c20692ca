# Generated from environments/dev.yaml by `flux inferadb init dev`. Do not edit.

# The role, from environments/dev.roles.yaml.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
- path: settings.yaml
