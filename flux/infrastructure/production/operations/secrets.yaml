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
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: cluster-secrets
  namespace: flux-system
spec:
  refreshInterval: 1h
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  target:
    template:
      metadata:
        labels:
          reconcile.fluxcd.io/watch: Enabled # Flux applies `configs` again when the key arrives
  data:
    - secretKey: PAGERDUTY_ROUTING_KEY
      remoteRef:
        key: pagerduty
        property: routing_key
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
---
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
