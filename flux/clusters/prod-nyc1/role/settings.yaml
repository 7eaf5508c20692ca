# Generated from environments/production.yaml by `flux inferadb init production`. Do not edit.

apiVersion: v1
kind: ConfigMap
metadata:
  name: cluster-settings
  namespace: flux-system
data:
  DATABASE_ROLE: "active"
  ACTIVE_REGION_DNS: "10.210.0.10"
  HELD_IMAGES: ""
