# Generated from environments/staging.yaml by `flux inferadb init staging`. Do not edit.

apiVersion: v1
kind: ConfigMap
metadata:
  name: cluster-settings
  namespace: flux-system
data:
  DATABASE_ROLE: "standby"
  ACTIVE_REGION_DNS: "10.230.0.10"
  HELD_IMAGES: ""
