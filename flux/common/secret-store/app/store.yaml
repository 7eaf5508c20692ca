# The only key is `apps-APP`, which is the Secret with that name in the namespace `secret-store`.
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
