apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: engine-identity
  namespace: inferadb
  labels:
    app.kubernetes.io/component: engine
    inferadb.com/standby: keep
spec:
  refreshInterval: 1h
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  target:
    template:
      metadata:
        annotations:
          flagger.app/config-tracking: disabled # control only accepts the promoted engine's key, so no canary could pass
  data:
    - secretKey: tls.key
      remoteRef: { key: engine, property: private_key }
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: control-identity
  namespace: inferadb
  labels:
    app.kubernetes.io/component: control
    inferadb.com/standby: keep
spec:
  refreshInterval: 1h
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  data:
    - secretKey: tls.key
      remoteRef: { key: control, property: private_key }
---
# Encrypts keys in the database, so all regions need the same one, and it must never change.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: control-master-key
  namespace: inferadb
  labels:
    app.kubernetes.io/component: control
    inferadb.com/standby: keep
spec:
  refreshInterval: 1h
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  data:
    - secretKey: master.key
      remoteRef: { key: control, property: master_key, decodingStrategy: Base64 }
