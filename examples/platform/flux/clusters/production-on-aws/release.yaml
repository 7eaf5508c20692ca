apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata:
  annotations:
    inferadb.com/release: 0.1.0
  name: release
  namespace: flux-system
spec:
  interval: 1h
  ref:
    commit: COMMIT
  timeout: 5m
  url: REPOSITORY
