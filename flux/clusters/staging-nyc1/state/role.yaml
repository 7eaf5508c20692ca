# Generated from environments/staging.yaml by `flux inferadb init staging`. Do not edit.

# The role, from environments/staging.roles.yaml.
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
  ACTIVE_REGION_DNS: "10.230.0.10"
  HELD_IMAGES: ""
