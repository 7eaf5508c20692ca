# The key `engine` is the secret `engine` of the project. Without `auth`, the controller uses its own identity.
apiVersion: external-secrets.io/v1
kind: ClusterSecretStore
metadata:
  name: ${SECRET_STORE}
spec:
  conditions:
    - namespaces: [cert-manager, fdb-dr, flux-system, inferadb, monitoring, tailscale]
  provider:
    gcpsm:
      projectID: ${ACCOUNT_ID}
