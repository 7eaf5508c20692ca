# It only has the keys of the app's buckets.
apiVersion: external-secrets.io/v1
kind: ClusterSecretStore
metadata:
  name: buckets-${APP}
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
          name: buckets-${APP}
          namespace: secret-store
