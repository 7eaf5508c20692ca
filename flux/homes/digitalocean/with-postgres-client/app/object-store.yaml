apiVersion: barmancloud.cnpg.io/v1
kind: ObjectStore
metadata:
  name: backups
  namespace: ${APP}
spec:
  configuration:
    endpointURL: https://${APP_BUCKET_REGION}.${BUCKET_DOMAIN}
    s3Credentials:
      accessKeyId: { name: backups, key: id }
      secretAccessKey: { name: backups, key: secret }
  instanceSidecarConfiguration:
    env:
      - name: AWS_REQUEST_CHECKSUM_CALCULATION
        value: when_required # Spaces does not know boto3's default checksums
      - name: AWS_RESPONSE_CHECKSUM_VALIDATION
        value: when_required
