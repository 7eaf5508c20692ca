# Generated from environments/trial.yaml by `flux inferadb init trial`. Do not edit.

# The role, from environments/trial.roles.yaml.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
- path: settings.yaml
