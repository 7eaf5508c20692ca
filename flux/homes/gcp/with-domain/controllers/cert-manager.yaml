# The identity for DNS challenges. The solver's own option takes only the key of a service account.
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
      - name: GOOGLE_APPLICATION_CREDENTIALS
        value: /var/run/secrets/google/credentials.json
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
