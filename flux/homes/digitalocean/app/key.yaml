# The age key with which the Kustomization `secret-APP` decrypts the app's secrets.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: key-${APP}
  namespace: flux-system
spec:
  refreshInterval: 1m # the key changes when a person leaves
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  data:
    - secretKey: age.agekey
      remoteRef:
        key: key-${APP}
        property: key
