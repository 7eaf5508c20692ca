# The module gcp-services grants the role.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - identity
patches:
  - target: { kind: Schedule }
    patch: |
      - op: add
        path: /spec/backend/gcs
        value:
          bucket: ${APP_VOLUME_BUCKET}
  - target: { kind: PodConfig }
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: { name: GOOGLE_APPLICATION_CREDENTIALS, value: /var/run/secrets/google/credentials.json }
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: { name: volume-backups-token, mountPath: /var/run/secrets/google, readOnly: true }
      - op: add
        path: /spec/template/spec/volumes/-
        value:
          name: volume-backups-token
          projected:
            sources:
              - configMap: { name: volume-backups-google-credentials }
              - serviceAccountToken:
                  audience: https://iam.googleapis.com/${GCP_IDENTITY_PROVIDER}
                  path: token
