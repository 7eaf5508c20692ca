# The key `web` is the secret `inferadb/ENVIRONMENT/apps/APP/web`.
apiVersion: external-secrets.io/v1
kind: ClusterSecretStore
metadata:
  name: apps-${APP}
spec:
  conditions:
    - namespaces:
        - ${APP}
  provider:
    aws:
      service: SecretsManager
      region: ${AWS_REGION}
      prefix: inferadb/${ENVIRONMENT}/apps/${APP}/
