apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata:
  name: alloy
  namespace: flux-system
spec:
  interval: 12h
  url: https://grafana.github.io/helm-charts
