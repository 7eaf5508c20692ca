apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata:
  name: tailscale-operator
  namespace: flux-system
spec:
  interval: 12h
  url: https://pkgs.tailscale.com/helmcharts
