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
            - name: talos-backup
              env:
                - name: DISABLE_ENCRYPTION # the bucket encrypts with a KMS key
                  value: "true"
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
