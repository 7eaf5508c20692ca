apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: loki
  namespace: monitoring
  annotations:
    waive.inferadb.com/chart-value: the chart copies `object_store.s3` into the configuration, and has no default for `send_content_md5`
spec:
  values:
    loki:
      storage:
        # Loki's own S3 client sends a SHA-256 checksum with each upload, which Spaces does not know.
        use_thanos_objstore: true
        s3: null
        object_store:
          type: s3
          s3:
            endpoint: ${BUCKET_HOST}
            region: ${BUCKET_REGION}
            send_content_md5: true
    singleBinary:
      extraEnv:
        - { name: AWS_SHARED_CREDENTIALS_FILE, value: /var/run/key/credentials }
      extraVolumeMounts:
        - { name: key, mountPath: /var/run/key, readOnly: true }
      extraVolumes:
        - { name: key, secret: { secretName: loki-credentials } }
