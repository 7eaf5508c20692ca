apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: control-email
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
    - secretKey: host
      remoteRef: { key: control, property: smtp_host }
    - secretKey: username
      remoteRef: { key: control, property: smtp_username }
    - secretKey: password
      remoteRef: { key: control, property: smtp_password }
