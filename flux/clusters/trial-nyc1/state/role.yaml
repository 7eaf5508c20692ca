# Generated from environments/trial.yaml by `flux inferadb init trial`. Do not edit.

# The role, from environments/trial.roles.yaml.
apiVersion: v1
kind: ConfigMap
metadata:
  name: cluster-state
  namespace: flux-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # every Kustomization needs it
  labels:
    reconcile.fluxcd.io/watch: Enabled # changes trigger a reconciliation
data:
  DATABASE_ROLE: "active"
  ACTIVE_REGION_DNS: "10.206.0.10"
  HELD_IMAGES: ""
