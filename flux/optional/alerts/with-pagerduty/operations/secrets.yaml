apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: pagerduty
  namespace: monitoring
spec:
  refreshInterval: 1h
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  data:
    - secretKey: routing_key
      remoteRef:
        key: pagerduty
        property: routing_key
