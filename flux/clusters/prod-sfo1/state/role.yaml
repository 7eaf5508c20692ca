# Generated from environments/production.yaml by `flux inferadb init production`. Do not edit.

# The role, from environments/production.roles.yaml.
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
  DATABASE_ROLE: "standby"
  ACTIVE_REGION_DNS: "10.210.0.10"
  HELD_IMAGES: "ghcr.io/inferadb/engine:v1.2.3,ghcr.io/inferadb/control:v1.2.3"
