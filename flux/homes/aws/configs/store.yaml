# The key `engine` is the secret `inferadb/ENVIRONMENT/engine` in `AWS_REGION`. Without `auth`, the controller uses its
# IAM role.
apiVersion: external-secrets.io/v1
kind: ClusterSecretStore
metadata:
  name: ${SECRET_STORE}
spec:
  conditions:
    - namespaces: [cert-manager, fdb-dr, flux-system, inferadb, monitoring, tailscale]
  provider:
    aws:
      service: SecretsManager
      region: ${AWS_REGION}
      prefix: inferadb/${ENVIRONMENT}/
