# For Flux' notifications.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: slack
  namespace: flux-system
spec:
  refreshInterval: 1h
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  data:
    - secretKey: token
      remoteRef:
        key: slack
        property: token
---
# For Alertmanager.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: slack
  namespace: monitoring
spec:
  refreshInterval: 1h
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  data:
    - secretKey: token
      remoteRef:
        key: slack
        property: token
