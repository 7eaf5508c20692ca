# It only has the key of the app's bucket.
apiVersion: external-secrets.io/v1
kind: ClusterSecretStore
metadata:
  name: apps-${APP}
spec:
  conditions:
    - namespaces:
        - ${APP}
  provider:
    kubernetes:
      remoteNamespace: secret-store
      server:
        caProvider: { type: ConfigMap, name: kube-root-ca.crt, namespace: secret-store, key: ca.crt }
      auth:
        serviceAccount:
          name: apps-${APP}
          namespace: secret-store
