# The module gcp-services grants the role.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: etcd-snapshots
  namespace: etcd-snapshots
spec:
  jobTemplate:
    spec:
      template:
        spec:
          containers:
            - name: upload
              env:
                - { name: RCLONE_CONFIG_HOME_TYPE, value: gcs }
                - { name: RCLONE_CONFIG_HOME_BUCKET_POLICY_ONLY, value: "true" }
                - { name: RCLONE_CONFIG_HOME_ENV_AUTH, value: "true" }
                - { name: GOOGLE_APPLICATION_CREDENTIALS, value: /var/run/secrets/google/credentials.json }
              volumeMounts:
                - { name: google, mountPath: /var/run/secrets/google, readOnly: true }
          volumes:
            - name: google
              projected:
                sources:
                  - serviceAccountToken:
                      audience: https://iam.googleapis.com/${GCP_IDENTITY_PROVIDER}
                      path: token
                  - configMap: { name: google-credentials }
