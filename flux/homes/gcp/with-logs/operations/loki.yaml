apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: loki
  namespace: monitoring
spec:
  values:
    loki:
      storage:
        type: gcs
        s3: null
      compactor:
        delete_request_store: gcs
      schemaConfig:
        configs:
          - from: "2026-01-01"
            store: tsdb
            object_store: gcs
            schema: v13
            index: { prefix: index_, period: 24h }
    singleBinary:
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
