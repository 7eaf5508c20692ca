# Generated from environments/trial.yaml by `flux inferadb init trial`. Do not edit.

apiVersion: v1
kind: ConfigMap
metadata:
  name: cluster-state
  namespace: flux-system
data:
  ENGINE_TAG: "a31e3c3"
  CONTROL_TAG: "1f3c7a2"
  DASHBOARD_TAG: "42ef251"
