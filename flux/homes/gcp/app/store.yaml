# The namespace's service account can only read the secrets that start with `apps_APP_`.
apiVersion: external-secrets.io/v1
kind: ClusterSecretStore
metadata:
  name: apps-${APP}
spec:
  conditions:
    - namespaces:
        - ${APP}
  provider:
    gcpsm:
      projectID: ${ACCOUNT_ID}
      auth:
        workloadIdentityFederation:
          audience: //iam.googleapis.com/${GCP_IDENTITY_PROVIDER}
          serviceAccountRef:
            name: default
            namespace: ${APP}
            audiences:
              - https://iam.googleapis.com/${GCP_IDENTITY_PROVIDER}
