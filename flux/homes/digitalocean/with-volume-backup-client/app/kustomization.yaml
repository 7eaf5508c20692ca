apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - key.yaml
patches:
  - target: { kind: Schedule }
    patch: |
      - op: add
        path: /spec/backend/s3
        value:
          endpoint: https://${APP_VOLUME_BUCKET_HOST}
          bucket: ${APP_VOLUME_BUCKET}
          accessKeyIDSecretRef: { name: volume-backups-key, key: id }
          secretAccessKeySecretRef: { name: volume-backups-key, key: secret }
  - target: { kind: PodConfig }
    patch: |
      # Spaces accepts this region everywhere. Without one, restic would ask for that of the bucket.
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: { name: AWS_DEFAULT_REGION, value: us-east-1 }
