# The module aws-services has the role.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: Schedule }
    patch: |
      - op: add
        path: /spec/backend/s3
        value:
          endpoint: https://${APP_VOLUME_BUCKET_HOST}
          bucket: ${APP_VOLUME_BUCKET}
  - target: { kind: PodConfig }
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value:
          name: AWS_ROLE_ARN
          value: arn:aws:iam::${ACCOUNT_ID}:role/${APP_VOLUME_ROLE}
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: { name: AWS_WEB_IDENTITY_TOKEN_FILE, value: /var/run/secrets/aws/token }
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value:
          name: AWS_REGION # of STS
          value: ${AWS_REGION}
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value:
          name: AWS_DEFAULT_REGION # of the bucket
          value: ${AWS_REGION}
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: { name: volume-backups-token, mountPath: /var/run/secrets/aws, readOnly: true }
      - op: add
        path: /spec/template/spec/volumes/-
        value:
          name: volume-backups-token
          projected:
            sources:
              - serviceAccountToken: { audience: sts.amazonaws.com, path: token }
