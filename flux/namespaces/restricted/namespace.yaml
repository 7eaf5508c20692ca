apiVersion: v1
kind: Namespace
metadata:
  name: placeholder # kustomize replaces it by `namespace`
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # deleting it would delete its content
  labels:
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/enforce-version: latest
    pod-security.kubernetes.io/warn: restricted
    pod-security.kubernetes.io/warn-version: latest
    pod-security.kubernetes.io/audit: restricted
    pod-security.kubernetes.io/audit-version: latest
