# Each backup records it. The pods that can read backups never get the key itself.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: master-key-fingerprint
  namespace: inferadb
spec:
  refreshInterval: 1h
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  target:
    template:
      data:
        fingerprint: "{{ .key | sha256sum }}"
  data:
    - secretKey: key
      remoteRef: { key: control, property: master_key, decodingStrategy: Base64 }
