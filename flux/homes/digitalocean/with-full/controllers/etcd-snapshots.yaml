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
                - name: CUSTOM_S3_ENDPOINT
                  value: https://${ETCD_SNAPSHOTS_REGION}.${BUCKET_DOMAIN}
                - name: AWS_REQUEST_CHECKSUM_CALCULATION # Spaces does not know the SDK's default checksums
                  value: when_required
                - name: AGE_X25519_PUBLIC_KEY # Spaces decrypts an object for everyone who may read it
                  value: ${ETCD_SNAPSHOTS_RECIPIENT}
              envFrom:
                - secretRef: { name: bucket-key } # from the layer `operations`
