# Generated from environments/dev.yaml by `flux inferadb init dev`. Do not edit.

apiVersion: v1
kind: ConfigMap
metadata:
  name: cluster-settings
  namespace: flux-system
data:
  DATABASE_ROLE: "active"
  ACTIVE_REGION_DNS: "10.205.0.10"
  HELD_IMAGES: ""
