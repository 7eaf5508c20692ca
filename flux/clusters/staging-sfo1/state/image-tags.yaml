# Generated from environments/staging.yaml by `flux inferadb init staging`. Do not edit.

apiVersion: v1
kind: ConfigMap
metadata:
  name: cluster-state
  namespace: flux-system
data:
  ENGINE_TAG: "main-1768110286-a31e3c3"
  CONTROL_TAG: "main-1768713631-1f3c7a2"
  DASHBOARD_TAG: "main-1768950422-42ef251"
