apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: external-secrets
  namespace: external-secrets
spec:
  values:
    extraEnv:
      - name: GOOGLE_APPLICATION_CREDENTIALS
        value: /var/run/secrets/google/credentials.json
    extraVolumeMounts:
      - { name: google, mountPath: /var/run/secrets/google, readOnly: true }
    extraVolumes:
      - name: google
        projected:
          sources:
            - serviceAccountToken:
                audience: https://iam.googleapis.com/${GCP_IDENTITY_PROVIDER}
                path: token
            - configMap: { name: google-credentials }
