# Generated from environments/dev.yaml by `flux inferadb init dev`. Do not edit.

apiVersion: v1
kind: ConfigMap
metadata:
  name: cluster-state
  namespace: flux-system
data:
  ENGINE_TAG: "v1.2.3"
  CONTROL_TAG: "v1.2.3"
  DASHBOARD_TAG: "v1.2.3"
