# ../../identity/credentials.yaml, with the path at which CloudNativePG mounts a token.
apiVersion: v1
kind: ConfigMap
metadata:
  name: backup-credentials
  namespace: ${APP}
data:
  credentials.json: |
    {
      "type": "external_account",
      "audience": "//iam.googleapis.com/${GCP_IDENTITY_PROVIDER}",
      "subject_token_type": "urn:ietf:params:oauth:token-type:jwt",
      "token_url": "https://sts.googleapis.com/v1/token",
      "credential_source": { "file": "/projected/token" }
    }
