# There is only one control-plane node, so a second replica would fail with the first, and only take its memory.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: envoy-gateway
  namespace: envoy-gateway-system
spec:
  values:
    deployment:
      replicas: 1
