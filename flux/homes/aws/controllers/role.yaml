# The controller mounts its token itself, because it starts before the pod identity webhook.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: external-secrets
  namespace: external-secrets
spec:
  values:
    extraEnv:
      - name: AWS_ROLE_ARN
        value: arn:aws:iam::${ACCOUNT_ID}:role/${ENVIRONMENT}-${REGION}-external-secrets
      - name: AWS_WEB_IDENTITY_TOKEN_FILE
        value: /var/run/secrets/aws/token
      - name: AWS_REGION # of STS
        value: ${AWS_REGION}
    extraVolumeMounts:
      - name: aws-token
        mountPath: /var/run/secrets/aws
        readOnly: true
    extraVolumes:
      - name: aws-token
        projected:
          sources:
            - serviceAccountToken:
                audience: sts.amazonaws.com
                path: token
