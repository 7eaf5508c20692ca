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
                - { name: RCLONE_CONFIG_HOME_TYPE, value: s3 }
                - { name: RCLONE_CONFIG_HOME_PROVIDER, value: AWS }
                - { name: RCLONE_CONFIG_HOME_ENV_AUTH, value: "true" }
                - name: RCLONE_CONFIG_HOME_REGION
                  value: ${ETCD_SNAPSHOTS_REGION}
                - name: AWS_REGION # of STS
                  value: ${ETCD_SNAPSHOTS_REGION}
                - name: AWS_ROLE_ARN
                  value: arn:aws:iam::${ACCOUNT_ID}:role/${ENVIRONMENT}-${REGION}-etcd-snapshots
                - name: AWS_WEB_IDENTITY_TOKEN_FILE
                  value: /var/run/secrets/aws/token
              volumeMounts:
                - name: aws-token
                  mountPath: /var/run/secrets/aws
                  readOnly: true
          volumes:
            - name: aws-token
              projected:
                sources:
                  - serviceAccountToken:
                      audience: sts.amazonaws.com
                      path: token
