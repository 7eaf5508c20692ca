# The Kustomization `app-APP` mounts the token and the credentials.
apiVersion: barmancloud.cnpg.io/v1
kind: ObjectStore
metadata:
  name: backups
  namespace: ${APP}
spec:
  configuration:
    destinationPath: gs://${APP_BUCKET}
    googleCredentials:
      gkeEnvironment: true # the client finds its credentials itself
  instanceSidecarConfiguration:
    env:
      - name: GOOGLE_APPLICATION_CREDENTIALS
        value: /projected/credentials.json
      - name: GOOGLE_CLOUD_PROJECT
        value: ${ACCOUNT_ID}
