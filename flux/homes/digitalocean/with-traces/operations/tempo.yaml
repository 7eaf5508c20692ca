apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: tempo
  namespace: monitoring
spec:
  values:
    tempo:
      extraEnvFrom:
        - secretRef: { name: tempo-key }
