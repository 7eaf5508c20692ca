# The Kustomization `app-APP` mounts the token. The module aws-services has the role.
apiVersion: barmancloud.cnpg.io/v1
kind: ObjectStore
metadata:
  name: backups
  namespace: ${APP}
spec:
  configuration:
    s3Credentials:
      inheritFromIAMRole: true
  instanceSidecarConfiguration:
    env:
      - name: AWS_ROLE_ARN
        value: arn:aws:iam::${ACCOUNT_ID}:role/${ENVIRONMENT}-${REGION}-pg-${APP}
      - name: AWS_WEB_IDENTITY_TOKEN_FILE
        value: /projected/token
      - name: AWS_DEFAULT_REGION
        value: ${APP_BUCKET_REGION}
