# The key `engine` is the Secret `engine` in the namespace `secret-store`, and a property is one of its keys.
apiVersion: external-secrets.io/v1
kind: ClusterSecretStore
metadata:
  name: ${SECRET_STORE}
spec:
  conditions:
    - namespaces: [inferadb]
  provider:
    kubernetes:
      remoteNamespace: secret-store
      server:
        caProvider:
          type: ConfigMap
          name: kube-root-ca.crt
          namespace: secret-store
          key: ca.crt
      auth:
        serviceAccount:
          name: reader
          namespace: secret-store
