# What the component adds to pods. This object is not applied.
apiVersion: v1
kind: PodTemplate
metadata:
  name: backup-keys
  annotations:
    config.kubernetes.io/local-config: "true"
template:
  spec:
    containers:
      - name: foundationdb
        env:
          - name: FDB_BLOB_CREDENTIALS
            value: /var/run/backup-keys/credentials.json
        volumeMounts:
          - name: backup-keys
            mountPath: /var/run/backup-keys
            readOnly: true
    volumes:
      - name: backup-keys
        secret:
          secretName: backup-keys
