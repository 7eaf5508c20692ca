# The role for DNS challenges. cert-manager mounts its token itself, because the pod identity webhook needs a certificate from it.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: cert-manager
  namespace: cert-manager
spec:
  values:
    serviceAccount:
      name: cert-manager
    extraEnv:
      - name: AWS_ROLE_ARN
        value: arn:aws:iam::${ACCOUNT_ID}:role/${ENVIRONMENT}-${REGION}-cert-manager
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
