# Flux cannot apply ExternalSecrets while the webhook is down.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: external-secrets
  namespace: external-secrets
spec:
  values:
    webhook:
      replicaCount: 2
      podDisruptionBudget:
        enabled: true
